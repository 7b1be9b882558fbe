using Lattice.Core.Catalog;
using Lattice.Core.Consensus;

namespace Lattice.Core.Replication;

/// <summary>Decides whether a replica can do without ticks. All work of <see cref="InputHandler.OnTick"/> needs a condition here.</summary>
internal sealed class IdleCheck(
    ReplicaComponents components,
    IReplicaContext context,
    ClientRequests requests,
    EntryApplier applier,
    MessageSender sender,
    ReplicaReporter reporter
)
{
    // Covers the tolerance of the group's clock.
    private const ulong WakeBeforeExpiryMs = 2_000;

    private readonly RaftNode _raft = components.Raft;

    /// <inheritdoc cref="HibernationWatch.WakeAtMs"/>
    public ulong? WakeAtMs =>
        _raft.Role == RaftRole.Leader && components.State.NextExpiryMs is { } next ? next - Math.Min(next, WakeBeforeExpiryMs) : null;

    public bool IsIdle() =>
        _raft.CanHibernate
        && components.Group != SystemCatalog.Group
        && !context.DiskFull
        && components.State.Applied.Index == _raft.LastIndex
        && requests.IsIdle
        && applier.Exchange?.IsIdle(_raft.Configuration) != false
        && (_raft.Role != RaftRole.Leader || IsLeaderIdle(_raft.Configuration));

    public void UpdateClocks() => requests.UpdateClocks();

    /// <summary>Records what later ticks would have recorded.</summary>
    public void Settle()
    {
        requests.Settle();
        reporter.Settle();
    }

    private bool IsLeaderIdle(Configuration members) =>
        !sender.IsStreaming
        && members.Learners.IsEmpty
        && (context.Catalog.NodesOf(components.Group) is not { IsEmpty: false } nodes || members.Voters.SetEquals(nodes))
        && LeaderBalancer.Preferred(components.Group, members, context) == _raft.Node
        && components.State.Slots.Table is null or { HasLeftovers: false, Move: null }
        && components.State.SystemRecords is { History.IsEmpty: true, HasTransactions: false, HasEndedLeases: false }
        && (WakeAtMs is not { } wakeAt || context.CalendarMs(members.Voters) < wakeAt);
}
