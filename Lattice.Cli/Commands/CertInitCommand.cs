using System.CommandLine;
using Lattice.Cli.Certificates;
using Lattice.Cli.Configuration;
using Lattice.Silo.Configuration;

namespace Lattice.Cli.Commands;

/// <summary><c>lattice cert init FOLDER</c>: creates everything that a secured cluster needs.</summary>
internal static class CertInitCommand
{
    public static Command Create(Shell shell)
    {
        var folder = new Argument<string>("FOLDER") { Description = "Folder to create. Keep it safe: it has the authority's key" };
        var peers = new Option<string[]>("--peer") { Description = "A node of the cluster; repeat it for each", HelpName = "ID=HOST:PORT" };
        Option<string?> release = CertOptions.RequireHostNames(
            new Option<string?>("--chart")
            {
                Description = "Write the secret for this release of the Helm chart instead",
                HelpName = "RELEASE",
            }
        );
        Option<string> space = CertOptions.RequireHostNames(
            new Option<string>("--namespace") { Description = "Namespace of that release", DefaultValueFactory = _ => "default" }
        );
        Option<string[]> aliases = CertOptions.Aliases();
        Option<int> days = CertOptions.Days();
        var command = new Command(
            "init",
            "Creates an authority, certificates, the cluster's secret, the operator's token and the configuration of each node."
        )
        {
            folder,
            peers,
            release,
            space,
            aliases,
            days,
        };
        command.Validators.Add(result =>
        {
            bool hasPeers = result.GetResult(peers) is not null;
            bool hasRelease = result.GetResult(release) is not null;
            if (hasPeers == hasRelease)
            {
                result.AddError("Give either each node with --peer ID=HOST:PORT, or the release of the Helm chart with --chart RELEASE.");
            }
        });
        command.SetAction(parsed =>
        {
            var target = new SetupFolder(parsed.GetRequiredValue(folder));
            ClusterSetup SetupIn(SetupFolder draft) => new(draft, shell.Paths, parsed.GetValue(days), parsed.GetValue(aliases) ?? []);
            if (parsed.GetValue(release) is { } name)
            {
                CreateWhole(target, draft => SetupIn(draft).CreateSecret(name, parsed.GetRequiredValue(space)));
                shell.Out.WriteLine($"Created {target.Root}. Next, create the secret, and install the chart:");
                shell.Out.WriteLine(
                    $"  kubectl -n {parsed.GetValue(space)} create secret generic {name}-access --from-file={target.Secret}"
                );
            }
            else
            {
                PeerSettings[] nodes = [.. parsed.GetRequiredValue(peers).Select(CertOptions.ParsePeer)];
                CreateWhole(target, draft => SetupIn(draft).CreateHosts(nodes));
                shell.Out.WriteLine($"Created {target.Root}. Next, copy each host's files to it, and start the nodes:");
                PrintCopyCommands(shell, target, nodes.Select(HostCredentials.HostOf).Distinct(StringComparer.OrdinalIgnoreCase));
            }

            return ExitCodes.Success;
        });
        return command;
    }

    public static void PrintCopyCommands(Shell shell, SetupFolder folder, IEnumerable<string> hosts)
    {
        foreach (string host in hosts)
        {
            string remote = host.Contains(':', StringComparison.Ordinal) ? $"[{host}]" : host;
            shell.Out.WriteLine(
                $"  scp {Path.Combine(folder.FolderOfHost(host), "*")} root@{remote}:{shell.Paths.ConfigurationDirectory}/"
            );
        }
    }

    private static void CreateWhole(SetupFolder target, Action<SetupFolder> fill)
    {
        string root = Path.TrimEndingDirectorySeparator(Path.GetFullPath(target.Root));
        if (Path.Exists(root))
        {
            throw new CommandFailedException(
                ExitCodes.Negative,
                $"'{target.Root}' exists, and may have the authority of a cluster. Give a folder that does not exist. Nothing was written."
            );
        }

        SetupFolder.CreateWhole(root, draft => fill(new SetupFolder(draft)));
    }
}
