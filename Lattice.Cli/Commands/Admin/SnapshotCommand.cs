using System.CommandLine;
using System.Globalization;
using Lattice.Cli.Cluster;
using Lattice.Cli.Operations;
using Lattice.Cli.Output;
using Lattice.Grains;

namespace Lattice.Cli.Commands.Admin;

/// <summary><c>lattice admin snapshot N</c>: writes a snapshot of all groups of a node.</summary>
internal static class SnapshotCommand
{
    public static Command Create(Shell shell)
    {
        Argument<int> node = CommonOptions.Node<int>("Id of the node");
        var command = new Command(
            "snapshot",
            "Writes a snapshot of all groups to the node's disk and updates latest.snap. The node keeps serving."
        )
        {
            node,
        };
        return OperationCommand.Create(shell, command, parsed =>
            new(
                OperationCommand.NewRequest(OperationKind.Snapshot, $"snapshot {parsed.GetValue(node)}") with
                {
                    Node = parsed.GetValue(node),
                },
                Describe
            )
        );
    }

    private static string Describe(OperationReport report)
    {
        string size = HumanText.Bytes(long.Parse(report.Facts["bytes"], CultureInfo.InvariantCulture));
        double seconds = (report.EndedAt!.Value - report.BeganAt).TotalSeconds;
        return string.Create(
            CultureInfo.InvariantCulture,
            $"Snapshot {report.Facts["path"]}: {size}, {seconds:0.0} s, applied index {report.Facts["appliedIndex"]} "
                + $"(groups: {report.Facts["appliedIndexes"]})."
        );
    }
}
