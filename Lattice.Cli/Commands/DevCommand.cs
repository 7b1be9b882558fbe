using System.CommandLine;
using Lattice.Cli.Cluster;
using Lattice.Cli.Dev;

namespace Lattice.Cli.Commands;

/// <summary><c>lattice dev</c>: runs a local cluster. <c>--demo</c> demonstrates a failover.</summary>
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
        var command = new Command("dev", "Runs a local cluster as child processes until Ctrl-C.") { nodes, root, demo };
        command.SetAction(
            async (parsed, cancellation) =>
            {
                bool tour = parsed.GetValue(demo);
                await using DevCluster cluster = DevCluster.Create(parsed.GetValue(root), parsed.GetValue(nodes), usualPorts: !tour);
                return await (
                    tour
                        ? new FailoverDemo(cluster, shell.Out).RunAsync(cancellation)
                        : new DevRunner(cluster, shell, DevRuntimeFile.OfUser()).RunAsync(cancellation)
                );
            }
        );
        return command;
    }
}
