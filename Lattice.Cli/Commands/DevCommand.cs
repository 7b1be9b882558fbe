using System.CommandLine;
using Lattice.Cli.Cluster;
using Lattice.Cli.Dev;

namespace Lattice.Cli.Commands;

/// <summary><c>lattice dev</c>: runs a local cluster. <c>--demo</c> demonstrates a failover, <c>--demo-restore</c> the archive.</summary>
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
        var command = new Command("dev", "Runs a local cluster as child processes until Ctrl-C.") { nodes, root, demo, restore };
        command.Validators.Add(result =>
        {
            if (result.GetValue(demo) && result.GetValue(restore))
            {
                result.AddError("Give --demo or --demo-restore, not both.");
            }
        });
        command.SetAction(
            async (parsed, cancellation) =>
            {
                (bool failsOver, bool restores) = (parsed.GetValue(demo), parsed.GetValue(restore));
                await using DevCluster cluster = DevCluster.Create(
                    parsed.GetValue(root),
                    parsed.GetValue(nodes),
                    usualPorts: !failsOver && !restores,
                    restores ? RestoreDemo.CreateArchive : null,
                    shell.TokenFile
                );
                return await (
                    failsOver ? new FailoverDemo(cluster, shell.Out).RunAsync(cancellation)
                    : restores ? new RestoreDemo(cluster, shell).RunAsync(cancellation)
                    : new DevRunner(cluster, shell, DevRuntimeFile.OfUser()).RunAsync(cancellation)
                );
            }
        );
        return command;
    }
}
