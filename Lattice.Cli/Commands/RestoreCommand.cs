using System.CommandLine;
using System.Globalization;
using System.Text.Json;
using Lattice.Archive.Backups;
using Lattice.Archive.Format;
using Lattice.Cli.Archives;
using Lattice.Cli.Backup;
using Lattice.Cli.Cluster;
using Lattice.Cli.Operations;
using Lattice.Cli.Output;
using Lattice.Embedded.Security;
using Lattice.Grains;
using Lattice.Node.LifeCycle;
using Lattice.Silo.Configuration;

namespace Lattice.Cli.Commands;

/// <summary><c>lattice restore N</c>: on the machine of a stopped node, replaces its data by a backup or an archived moment.</summary>
internal static class RestoreCommand
{
    public static Command Create(Shell shell)
    {
        Argument<int> node = CommonOptions.Node<int>("Id of the node, which must be stopped");
        var file = new Argument<string?>("FILE") { Description = "Backup to restore", Arity = ArgumentArity.ZeroOrOne };
        var archive = new ArchiveArguments();
        var force = new Option<bool>("--force")
        {
            Description = "Also accept the backup of another node, or of an earlier cluster with this name",
        };
        var newMembers = new Option<bool>("--new-members")
        {
            Description = "Make the peers in the configuration file the members. Only for a restore of the whole cluster, on every node",
        };
        var copy = new Option<bool>("--copy")
        {
            Description = "Make a separate cluster, with the name and the peers in the configuration file. It never writes to the source",
        };
        var replacePromoted = new Option<bool>("--replace-promoted")
        {
            Description = "Restore a former primary although its standby has taken over. Only if that site is lost, and stopped",
        };
        var yes = new Option<bool>("--yes", "-y") { Description = "Do not ask if later revocations of tokens are unknown" };
        Option<string?> config = CommonOptions.Config("Configuration file of the node");
        Option<bool> json = CommonOptions.Json();
        var command = new Command(
            "restore",
            "Replaces the data of a stopped node on this machine by a backup, or by a moment of the archive. Keeps the former data."
        )
        {
            node,
            file,
            force,
            newMembers,
            copy,
            replacePromoted,
            yes,
            config,
            json,
            archive.At,
            RestorePrefixCommand.Create(shell),
        };
        Array.ForEach(archive.All, command.Add);
        archive.RequireOneSource(command, file, allowsFromWithFile: true);
        command.SetAction(
            async (parsed, cancellation) =>
            {
                NodeSettings settings = LocalNode.Load(shell, parsed.GetValue(node), parsed.GetValue(config));
                var lifeCycle = NodeLifeCycle.OfStoppedNode(settings);
                var options = new RestoreOptions(
                    Shell.Operator,
                    parsed.GetValue(force),
                    parsed.GetValue(newMembers) || parsed.GetValue(copy),
                    parsed.GetValue(copy)
                )
                {
                    AllowsErased = parsed.GetValue(archive.AllowErased),
                    ReplacesPromoted = parsed.GetValue(replacePromoted),
                    FileTokens = settings.Security.TokensFile is { Length: > 0 } tokens ? new TokenFile(tokens).Read() : [],
                };
                var otherSite = new OtherSite(
                    settings,
                    address => CommandTarget.Open(shell, address),
                    warning => shell.Error.WriteLine($"lattice: {warning}"),
                    cancellation
                );
                List<string> warnings = [];
                if (parsed.GetValue(file) is { } path)
                {
                    using var backup = new BackupLocation(shell, parsed, path, cancellation) { Settings = settings };
                    options = await otherSite.CheckAsync(options);
                    BackupFile fetched = backup.Fetch();
                    if (parsed.GetValue(archive.From) is not null)
                    {
                        using OpenArchive listing = archive.Open(shell, parsed, settings, scratch: null, cancellation);
                        options = await listing.AddWithdrawalsAsync(options, BackupReader.PeekManifest(fetched)?.ClusterId);
                    }

                    RestoreReport report = Restore(fetched);
                    return Print(shell, settings, report, warnings, (options, parsed.GetValue(json)));
                }

                lifeCycle.RequireReplaceable();
                string beside = Path.GetDirectoryName(Path.TrimEndingDirectorySeparator(settings.Storage.DataDirectory))!;
                using OpenArchive source = archive.Open(shell, parsed, settings, beside, cancellation);
                ArchivedMoment moment = await source.FindAsync(parsed.GetValue(archive.At)!.Value, options.ReplacesPromoted);
                TimelineHeader header = moment.Timeline.Header;
                lifeCycle.RequireFit((header.ClusterName, header.ClusterId), source.Address, options);
                options = await otherSite.CheckAsync(options, source.Address);
                if (parsed.GetValue(archive.At) == TimeArgument.Latest)
                {
                    await RunningCluster.RequireEndAsync(settings, moment.Timeline, moment.AtMs, cancellation);
                }

                ReplayReport replay = await source.ExportAsync(moment);
                options = await source.AddWithdrawalsAsync(options, $"{header.ClusterId:x16}");
                RestoreReport restored = Restore(BackupFile.At(source.Exported));
                return Print(shell, settings, restored with { File = source.Address }, warnings, (options, parsed.GetValue(json)), replay);

                RestoreReport Restore(BackupFile backup)
                {
                    using var progress = new PassDisplay(shell);

                    // Scripts restore all nodes in a loop after a disaster. They get the text as a warning, and are not stopped.
                    bool asks = shell is { IsInputTerminal: true, IsErrorTerminal: true } && !parsed.GetValue(yes);
                    options = options with { Confirm = asks ? text => Confirm(shell, progress, text, cancellation) : null };
                    RestoredNode done = lifeCycle.Restore(backup, options, progress, cancellation);
                    warnings.AddRange(done.Warnings);
                    return new RestoreReport(settings.Node, backup.Name, done.Backup, done.DataDirectory, done.FormerData)
                    {
                        Members = done.Members,
                        Groups = done.Groups,
                    };
                }
            }
        );
        return command;
    }

    private static void Confirm(Shell shell, PassDisplay progress, string warning, CancellationToken cancellation)
    {
        progress.End();

        // The read of the answer cannot be cancelled, and an interrupted restore has to remove what it has prepared.
        var plan = new OperationPlan { Warning = warning, Confirmation = "yes" };
        Task answered = Task.Run(() => OperationConfirmation.Require(shell, plan, isAgreed: false), cancellation);
        Task.WaitAny([answered], cancellation);
        if (answered.Exception?.InnerException is { } declined)
        {
            throw new RestoreException(declined.Message, declined);
        }
    }

    private static int Print(
        Shell shell,
        NodeSettings settings,
        RestoreReport report,
        IEnumerable<string> warnings,
        (RestoreOptions Restore, bool Json) options,
        ReplayReport? replay = null
    )
    {
        int node = settings.Node;
        if (replay is not null)
        {
            (options.Json ? shell.Error : shell.Out).WriteLine(replay.Describe());
        }

        foreach (string warning in warnings)
        {
            shell.Error.WriteLine($"lattice: {warning}");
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
        if (options.Restore.IsCopy)
        {
            shell.Out.WriteLine(restored);
            shell.Out.WriteLine(
                $"It belongs to the copy '{settings.Cluster.Name}' of '{report.Backup.Cluster}'. Members: {Names(report.Members)}. Restore "
                    + $"each from this {(replay is null ? "backup" : "moment")} with --copy and the same name and peers, "
                    + "then start all of them."
            );
        }
        else if (options.Restore.NewMembers)
        {
            shell.Out.WriteLine(restored);
            shell.Out.WriteLine(
                $"Members of the restored cluster: {Names(report.Members)}. Restore each from this "
                    + $"{(replay is null ? "backup" : "moment")} with --new-members and the same peers, "
                    + "then start all of them. No node with data of the former cluster may run."
            );
        }
        else if (replay is not null)
        {
            shell.Out.WriteLine(
                $"{restored} Restore all nodes with the same --at before you start one: the others would copy a node's later data."
            );
            PrintMembers(shell, settings, report.Members);
        }
        else
        {
            shell.Out.WriteLine($"{restored} Start it: it receives all later writes from the other nodes.");
            PrintMembers(shell, settings, report.Members);
        }

        shell.Out.WriteLine($"Its data directory is {settings.Storage.DataDirectory}.");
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
            $"Members at that moment: {Names(members)}. If you restore the whole cluster, start all of them: it has a leader only then."
        );
        if (!members.Contains(settings.Node))
        {
            shell.Out.WriteLine(
                $"Node {settings.Node} was not among them. If the cluster runs, add the node with 'lattice admin add-node'. "
                    + "To continue on other nodes, stop the cluster, and restore each new node with --new-members."
            );
            return;
        }

        int[] gone = [.. members.Except(settings.Cluster.Peers.Select(p => p.Id))];
        if (gone.Length > 0)
        {
            shell.Out.WriteLine(
                $"{settings.File} does not list {Names(gone)}. If the whole cluster is restored without "
                    + $"{(gone.Length == 1 ? "it" : "them")}, make sure that no other node runs, start these, "
                    + $"force an election with 'lattice admin transfer-leadership {settings.Node}', and remove the missing nodes with "
                    + $"{string.Join(" and ", gone.Select(n => $"'lattice admin remove-node {n}'"))}. "
                    + "Or restore all nodes again with --new-members."
            );
        }
    }

    private static string Names(IReadOnlyList<int> nodes) => string.Join(", ", nodes.Select(n => $"node {n}"));
}
