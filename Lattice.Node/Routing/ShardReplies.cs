using Lattice.Core.Groups;
using Lattice.Core.Replication;

namespace Lattice.Node.Routing;

/// <summary>Converts the outcomes of replicas to responses for clients.</summary>
internal static class ShardReplies
{
    public static ShardReply From(uint group, Outcome outcome, VolumeSpace? space = null) =>
        outcome.Kind switch
        {
            OutcomeKind.Done => new ShardReply
            {
                Status = ShardStatus.Ok,
                Payload = outcome.Result,
                Leader = outcome.Leader,
            },
            OutcomeKind.NotLeader => Unavailable(group, outcome.Leader),
            OutcomeKind.Overloaded => new ShardReply
            {
                Status = ShardStatus.Overloaded,
                Leader = outcome.Leader,
                Message = $"The queue of group {group} is full; nothing was done. Try again later, or send fewer requests at once.",
            },
            OutcomeKind.Unknown => Unknown(group, outcome.Leader),
            OutcomeKind.DiskFull => new ShardReply
            {
                Status = ShardStatus.DiskFull,
                Leader = outcome.Leader,
                Message =
                    $"{DescribeFullVolume(group, outcome.Leader, space)}; nothing was done. "
                    + "Reads continue, and so do deletes while half of the reserve is free. "
                    + "Writes resume automatically when there is free space: try again later. "
                    + "'lattice status --verbose' shows the free space of each node. To free some, run 'lattice admin compact-log N 1000', "
                    + "remove old snapshots or enlarge the volume.",
            },
            OutcomeKind.NoSuchGroup => new ShardReply
            {
                Status = ShardStatus.NoSuchGroup,
                Message =
                    $"This node has no replica of group {group}: the cluster is not bootstrapped yet, or the shard map has changed. "
                    + "Nothing was done. Reload the topology and try again.",
            },
            OutcomeKind.Malformed => new ShardReply
            {
                Status = ShardStatus.Malformed,
                Message =
                    "The request is malformed, or exceeds the maximum size of a log entry; nothing was done. "
                    + "Send fewer or smaller commands in one batch.",
            },
            OutcomeKind.Diverged => new ShardReply
            {
                Status = ShardStatus.Unavailable,
                Leader = outcome.Leader,
                Message =
                    $"The replicas of group {group} differ and no majority agrees, so the group serves neither reads nor writes; "
                    + "nothing was done. See 'lattice status --verbose' and 'lattice admin incidents'.",
            },
            OutcomeKind.ShuttingDown => new ShardReply
            {
                Status = ShardStatus.ShuttingDown,
                Message = "The node is shutting down; nothing was done. Try again through another node.",
            },
            _ => throw new InvalidOperationException($"A replica returned the unknown outcome {outcome.Kind}."),
        };

    private static string DescribeFullVolume(uint group, int leader, VolumeSpace? space) =>
        space is { IsShort: true }
            ? $"Node {leader}, which leads group {group}, has {space.FreeBytes >> 20} MiB free on the volume of {space.Directory}, "
                + $"less than [storage] reserve_mb = {space.ReserveBytes >> 20}, and no replica with enough free space could take over"
            : $"The volume of node {leader}, which leads group {group}, is full, "
                + "or too few of the group's replicas have enough free space for a majority";

    public static ShardReply Unavailable(uint group, int leader) =>
        new()
        {
            Status = ShardStatus.Unavailable,
            Leader = leader,
            Message =
                $"Group {group} has no leader that this node can reach; nothing was done. "
                + "Try again; if the error persists, 'lattice status' shows which nodes are missing for a majority.",
        };

    public static ShardReply Slow(uint group, int leader, TimeSpan waited) =>
        new()
        {
            Status = ShardStatus.OutcomeUnknown,
            Leader = leader,
            Message =
                $"Node {leader}, which leads group {group}, did not commit the write within {waited.TotalSeconds:0.#} s: its disk or its "
                + "followers are slow, or it hangs. Check 'lattice status'.",
        };

    public static ShardReply Unknown(uint group, int leader) =>
        new()
        {
            Status = ShardStatus.OutcomeUnknown,
            Leader = leader,
            Message =
                $"The leader of group {group} was lost after it received the write, which may or may not have been executed. "
                + "Within a session, retry it with the same sequence number: it is executed only once.",
        };
}
