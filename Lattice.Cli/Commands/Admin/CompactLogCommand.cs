using System.CommandLine;
using System.Globalization;
using Lattice.Cli.Cluster;
using Lattice.Cli.Operations;
using Lattice.Cli.Output;
using Lattice.Grains;

namespace Lattice.Cli.Commands.Admin;

/// <summary><c>lattice admin compact-log N KEEP</c>: drops all but the last entries of a node's log.</summary>
internal static class CompactLogCommand
{
    public static Command Create(Shell shell)
    {
        Argument<int> node = CommonOptions.Node<int>("Id of the node");
        var keep = new Argument<long>("KEEP") { Description = "Number of entries to keep in each busy group" };
        keep.Validators.Add(result =>
        {
            if (
                result.Tokens.Count == 1
                && !(long.TryParse(result.Tokens[0].Value, NumberStyles.None, CultureInfo.InvariantCulture, out _))
            )
            {
                result.AddError($"KEEP is a number of entries from 0, not '{result.Tokens[0].Value}'.");
            }
        });
        var command = new Command(
            "compact-log",
            "Makes a node's state durable, and drops all but the last KEEP entries of each group from its log."
        )
        {
            node,
            keep,
        };
        return OperationCommand.Create(shell, command, parsed =>
        {
            (int id, long entries) = (parsed.GetValue(node), parsed.GetValue(keep));
            OperationRequest request = OperationCommand.NewRequest(OperationKind.CompactLog, $"compact-log {id} {entries}") with
            {
                Node = id,
                Keep = entries,
            };
            return new(request, Describe);
        });
    }

    private static string Describe(OperationReport report)
    {
        long freed = long.Parse(report.Facts["freedBytes"], CultureInfo.InvariantCulture);
        string why = freed > 0 ? "" : " Only whole files are deleted (max_wal_size_mb), and each file still has entries that are kept.";
        return $"Log of node {report.Request.Node}: freed {HumanText.Bytes(freed)} in {report.Facts["removedSegments"]} files; "
            + $"{report.Facts["droppedEntries"]} entries dropped, {report.Facts["keptEntries"]} kept.{why}";
    }
}
