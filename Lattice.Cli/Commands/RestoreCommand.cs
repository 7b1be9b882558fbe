using System.CommandLine;
using System.Globalization;
using System.Text.Json;
using Lattice.Cli.Backup;
using Lattice.Cli.Cluster;
using Lattice.Silo.Configuration;

namespace Lattice.Cli.Commands;

/// <summary><c>lattice restore N FILE</c>: on the machine of a stopped node, replaces its data by a backup.</summary>
internal static class RestoreCommand
{
    public static Command Create(Shell shell)
    {
        Argument<int> node = CommonOptions.Node<int>("Id of the node, which must be stopped");
        var file = new Argument<string>("FILE") { Description = "Backup to restore" };
        var force = new Option<bool>("--force")
        {
            Description = "Also accept the backup of another node, or of an earlier cluster with this name",
        };
        var newMembers = new Option<bool>("--new-members")
        {
            Description = "Make the peers in the configuration file the members. Only for a restore of the whole cluster, on every node",
        };
        var config = new Option<string?>("--config") { Description = "Configuration file of the node", HelpName = "FILE" };
        Option<bool> json = CommonOptions.Json();
        var command = new Command(
            "restore",
            "Replaces the data of a stopped node on this machine by a backup. Keeps the former data in another folder."
        )
        {
            node,
            file,
            force,
            newMembers,
            config,
            json,
            RestorePrefixCommand.Create(shell),
        };
        command.SetAction(parsed =>
            Run(
                shell,
                parsed.GetValue(node),
                parsed.GetRequiredValue(file),
                (parsed.GetValue(config), new RestoreOptions(parsed.GetValue(force), parsed.GetValue(newMembers)), parsed.GetValue(json))
            )
        );
        return command;
    }

    private static int Run(Shell shell, int node, string archive, (string? Config, RestoreOptions Restore, bool Json) options)
    {
        NodeSettings settings = LocalNode.Load(shell, node, options.Config);
        RestoreReport report = NodeRestore.Run(settings, Path.GetFullPath(archive), options.Restore, TimeProvider.System.GetUtcNow());
        foreach (string notice in report.Backup.Notices)
        {
            shell.Error.WriteLine($"lattice: {notice}");
        }

        if (options.Json)
        {
            shell.Out.WriteLine(JsonSerializer.Serialize(report, CliJson.Lines.RestoreReport));
            return ExitCodes.Success;
        }

        string source = report.Backup.IsOfCluster ? $"{report.Groups.Count} of {report.Backup.Groups.Count} groups" : report.Backup.Source;
        string restored = string.Create(
            CultureInfo.InvariantCulture,
            $"Node {node} has the state of {source} as of {report.Backup.TakenAt:yyyy-MM-dd HH:mm:ss} UTC."
        );
        if (options.Restore.NewMembers)
        {
            shell.Out.WriteLine(restored);
            shell.Out.WriteLine(
                $"Members of the restored cluster: {Names(report.Members)}. Restore each from this backup with --new-members and the "
                    + "same peers, then start all of them. No node with data of the former cluster may run."
            );
        }
        else
        {
            shell.Out.WriteLine($"{restored} Start it: it receives all later writes from the other nodes.");
            PrintMembers(shell, settings, report.Members);
        }

        if (report.Aside is { } aside)
        {
            shell.Out.WriteLine($"Its former data is kept in {aside}. Delete it when you no longer need it.");
        }

        return ExitCodes.Success;
    }

    /// <summary>The members as of the backup matter if no other node has kept its data: they have to elect a leader.</summary>
    private static void PrintMembers(Shell shell, NodeSettings settings, IReadOnlyList<int> members)
    {
        shell.Out.WriteLine(
            $"Members when the backup was taken: {Names(members)}. If you restore the whole cluster, start all of them: "
                + "it has a leader only then."
        );
        int[] gone = [.. members.Except(settings.Cluster.Peers.Select(p => p.Id))];
        if (gone.Length > 0)
        {
            shell.Out.WriteLine(
                $"{settings.File} does not list {Names(gone)}. If the whole cluster is restored without "
                    + $"{(gone.Length == 1 ? "it" : "them")}, start the others, force an election with 'lattice admin "
                    + $"transfer-leadership {settings.Node}', and remove the missing nodes with "
                    + $"{string.Join(" and ", gone.Select(n => $"'lattice admin remove-node {n}'"))}. "
                    + "Or restore all nodes again with --new-members."
            );
        }
    }

    private static string Names(IReadOnlyList<int> nodes) => string.Join(", ", nodes.Select(n => $"node {n}"));
}
