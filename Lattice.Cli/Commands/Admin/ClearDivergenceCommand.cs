using System.CommandLine;
using Lattice.Cli.Cluster;
using Lattice.Core.Disk;
using Lattice.Core.Reports;
using Lattice.Node.Divergences;
using Lattice.Node.LifeCycle;
using Lattice.Node.Settings;
using Lattice.Silo.Configuration;

namespace Lattice.Cli.Commands.Admin;

/// <summary>
/// <c>lattice admin clear-divergence N --yes</c>: on the machine of a diverged node, moves its data aside. The node can then start
/// again and receives the state from the others.
/// </summary>
internal static class ClearDivergenceCommand
{
    public static Command Create(Shell shell)
    {
        Argument<int> node = CommonOptions.Node<int>("Id of the node");
        var yes = new Option<bool>("--yes") { Description = "Confirm that data that only this node has is lost to the cluster" };
        Option<string?> config = CommonOptions.Config("The node's configuration file");
        var data = new Option<string?>("--data-dir")
        {
            Description = "The node's data directory, if it has no configuration file, as in an application",
            HelpName = "DIR",
        };
        var command = new Command(
            "clear-divergence",
            "Moves the data of a diverged node on this machine aside. The node can then start, and receives all data from the others."
        )
        {
            node,
            yes,
            config,
            data,
        };
        command.SetAction(parsed =>
            Run(shell, parsed.GetValue(node), parsed.GetValue(yes), parsed.GetValue(config), parsed.GetValue(data))
        );
        return command;
    }

    private static int Run(Shell shell, int node, bool yes, string? config, string? directory)
    {
        NodeSettings? settings = directory is null ? LocalNode.Load(shell, node, config, ", or its directory with --data-dir DIR") : null;
        string data = settings?.Storage.DataDirectory ?? Path.GetFullPath(directory!);
        NodeSettings known = settings ?? SettingsSchema.Defaults(node, SettingsTemplate.DefaultPeers(node), data);
        var mark = new DivergenceMark(known, new PhysicalDisk());
        if (!mark.Exists)
        {
            throw NotDiverged(node, data);
        }

        if (settings is null && mark.Read() is { } report && report.Node != node)
        {
            throw new CommandFailedException(ExitCodes.Negative, $"{data} belongs to node {report.Node}, not {node}. Nothing was changed.");
        }

        if (settings?.Cluster.Peers.Count <= 1)
        {
            throw new CommandFailedException(
                ExitCodes.Negative,
                $"Node {node} is the only node, so no other can send it the data. Restore a backup with 'lattice restore "
                    + $"{node} FILE'. Nothing was changed."
            );
        }

        if (!yes)
        {
            throw new CommandFailedException(
                ExitCodes.Negative,
                $"This moves the log, the state and the snapshots of node {node} aside, within {data}. "
                    + "The node then receives all data from the others, which must be a healthy majority ('lattice status'). "
                    + $"Data that only node {node} has is lost to the cluster. Repeat the command with --yes to confirm. "
                    + "Nothing was changed."
            );
        }

        try
        {
            string kept = NodeLifeCycle.OfStoppedNode(known).ClearDivergence(Shell.Operator) ?? throw NotDiverged(node, data);
            shell.Out.WriteLine(
                $"Start node {node} again; it receives the data from the other nodes. Its former data is kept in {kept}: "
                    + $"completely until the node has caught up, then at most "
                    + (
                        settings is null
                            ? "keep_divergence_mb"
                            : $"{settings.Verification.KeepDivergenceBytes >> 20} MiB ([verification] keep_divergence_mb)"
                    )
                    + " until the next divergence."
            );
            return ExitCodes.Success;
        }
        catch (DataDirectoryInUseException e)
        {
            string process = e.ProcessId is { } id ? $" by process {id}" : "";
            throw new CommandFailedException(
                ExitCodes.Negative,
                $"Node {node} is running, or another command is changing its data: {data} is in use{process}. "
                    + "Stop the node first, or wait for that command. Nothing was changed.",
                e
            );
        }
    }

    private static CommandFailedException NotDiverged(int node, string data) =>
        new(
            ExitCodes.Negative,
            $"Node {node} has not diverged: there is no {DivergenceReportFile.FileName} in {data}. Nothing was changed."
        );
}
