using System.CommandLine;
using Lattice.Cli.Cluster;
using Lattice.Cli.Dev;

namespace Lattice.Cli.Commands;

/// <summary><c>lattice dev</c>: runs a local cluster. Its demonstrations show a failover, the archive and a standby.</summary>
internal static class DevCommand
{
    private const int MaxNodes = 9;

    public static Command Create(Shell shell)
    {
        var nodes = new Option<int?>("--nodes") { Description = "Number of nodes, 1 to 9. Default: 3, or the nodes in --root" };
        nodes.Validators.Add(result =>
        {
            if (result.GetValueOrDefault<int?>() is < 1 or > MaxNodes)
            {
                result.AddError($"--nodes has to be between 1 and {MaxNodes}.");
            }
        });
        var root = new Option<string?>("--root")
        {
            Description = "Folder for configuration, data and logs, kept afterwards. Default: a temporary folder",
            HelpName = "DIR",
        };
        var demo = new Option<bool>("--demo")
        {
            Description = "Demonstrate a failover: start, write, kill the leader, read back, restart. Exit code 1 if anything went wrong",
        };
        var restore = new Option<bool>("--demo-restore")
        {
            Description =
                "Demonstrate the archive: write, delete by mistake, restore the second before. Exit code 1 if anything went wrong",
        };
        var standby = new Option<bool>("--demo-standby")
        {
            Description = "Demonstrate a standby: write, lose the site, promote, read back. Exit code 1 if anything went wrong",
        };
        Option<bool>[] demos = [demo, restore, standby];
        var command = new Command("dev", "Runs a local cluster as child processes until Ctrl-C.") { nodes, root, demo, restore, standby };
        command.Validators.Add(result =>
        {
            if (demos.Count(result.GetValue) > 1)
            {
                result.AddError("Give only one of --demo, --demo-restore and --demo-standby.");
            }
        });
        command.SetAction(
            async (parsed, cancellation) =>
            {
                Option<bool>? chosen = Array.Find(demos, parsed.GetValue);
                await using DevCluster cluster = DevCluster.Create(
                    parsed.GetValue(root),
                    parsed.GetValue(nodes),
                    usualPorts: chosen is null,
                    chosen == restore || chosen == standby ? RestoreDemo.CreateArchive : null,
                    shell.TokenFile
                );
                return await (
                    chosen == demo ? new FailoverDemo(cluster, shell.Out).RunAsync(cancellation)
                    : chosen == restore ? new RestoreDemo(cluster, shell).RunAsync(cancellation)
                    : chosen == standby ? new StandbyDemo(cluster, shell).RunAsync(cancellation)
                    : new DevRunner(cluster, shell, DevRegistry.OfUser()).RunAsync(cancellation)
                );
            }
        );
        return command;
    }
}
