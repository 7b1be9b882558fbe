using System.Buffers.Binary;
using System.Collections.Immutable;
using Lattice.Core.Catalog;
using Lattice.Core.Consensus;
using Lattice.Core.Hosting;
using Lattice.Grains.Requests;
using Lattice.Node.Balancing;
using Lattice.Protocol.Threading;

namespace Lattice.Node.Operations;

/// <summary>
/// Splits a data group, or merges two. The leader of the group that gives up slots moves them while clients read and write.
/// </summary>
internal sealed class MoveSlotsOperation(
    OperationRequest request,
    ClusterObserver observer,
    ReplicaHost host,
    CatalogStore store,
    TimeProvider time
) : IOperation
{
    // A clock that is ahead runs a sixteenth slower.
    private const int CatchUpFactor = 16;

    private static readonly TimeSpan ReadTimeout = TimeSpan.FromSeconds(3);
    private static readonly TimeSpan ProgressInterval = TimeSpan.FromSeconds(2);
    private static readonly TimeSpan CancellationTimeout = TimeSpan.FromSeconds(20);

    private readonly ulong _id = BinaryPrimitives.ReadUInt64LittleEndian(request.Id.ToByteArray());
    private SlotMoveOrder? _move;

    /// <inheritdoc/>
    public IReadOnlyList<string> LockedResources => [OperationCatalog.ResourceOf(request)];

    /// <inheritdoc/>
    public IReadOnlyList<OperationStep> Steps => [new("plan the move", PlanMoveAsync), new("move the slots", WaitAsync)];

    /// <inheritdoc/>
    public async Task<OperationPlan> PlanAsync(bool isCorrection, CancellationToken cancellation)
    {
        ClusterSnapshot snapshot = await observer.GetSnapshotAsync();

        if (
            request.Kind != OperationKind.SplitGroup
            && (ClockAhead(request.Group) - ClockAhead(request.Into)).Duration() is { TotalSeconds: > 2 } gap
        )
        {
            return Refused(
                $"The clocks of the groups differ by {gap.TotalSeconds:0} s, because the nodes' clocks were wrong. Records would expire "
                    + $"early. The clocks agree again in about {Math.Ceiling(CatchUpFactor * gap.TotalHours):0} h. Nothing was done."
            );
        }

        try
        {
            string? lack = Change(host.Catalog, snapshot) is { } next ? DescribeLackOfSpace(next, snapshot) : null;
            return lack is null ? OperationPlan.Go : Refused($"{lack} Nothing was done.");
        }
        catch (ShardPlanException e)
        {
            return Refused($"{e.Message} Nothing was done.");
        }
    }

    /// <inheritdoc/>
    public async Task<string> RollBackAsync(StepProgress progress, CancellationToken cancellation)
    {
        // Even if the order is not in the catalog: the write of the first step may still be on its way.
        await store.CancelMoveAsync(_id);
        await store.ChangeAsync(static _ => null);
        var poll = new RetryTimer(time, CancellationTimeout, cancellation);
        while (FindOrder() is { } move)
        {
            _move = move;
            progress.Report($"waiting for the leader of group {move.From}");
            if (!await poll.NextAsync())
            {
                throw new OperationFailedException(
                    $"The leader of group {move.From} has not ended the move yet. It does so as soon as it can, unless the slots have "
                        + "changed their owner already. 'lattice status' shows the move until then."
                );
            }
        }

        progress.Report("");
        return _move switch
        {
            null => "No slots are moving. 'lattice status --verbose' shows those of each group.",
            _ when HasArrived(_move) => $"That was too late: the slots are in group {_move.To}. A merge or a split returns them.",
            _ => $"The slots stay in group {_move.From}, and group {_move.To} deletes its copy of their records.",
        };
    }

    private static OperationPlan Refused(string why) => new() { Refusal = why };

    /// <summary>Only the target needs space, so a split can relieve full nodes if its new group is on others.</summary>
    private static string? DescribeLackOfSpace(SystemCatalog next, ClusterSnapshot snapshot)
    {
        ImmutableArray<int> placement = next.NodesOf(next.NextMove!.To);
        return FullDisks.DescribeLackOfSpace(snapshot, placement.IsEmpty ? snapshot.System.Members.Voters : placement);
    }

    private SlotMoveOrder? FindOrder() => host.Catalog.Moves.FirstOrDefault(order => order.Id == _id);

    private bool HasArrived(SlotMoveOrder move) =>
        Enumerable.Range(0, SlotHash.Slots).Where(move.Contains).Any(slot => host.Catalog.GroupOf(slot) == move.To);

    // Without a replica here, the leader of the source finds the difference.
    private TimeSpan ClockAhead(uint group) =>
        TimeSpan.FromMilliseconds(
            host.StatusOf(request.Group) is null || host.StatusOf(request.Into) is null ? 0 : host.StatusOf(group)?.ClockAheadMs ?? 0
        );

    private SystemCatalog Current(SystemCatalog catalog) => catalog.ForgetOldMoves((ulong)time.GetUtcNow().ToUnixTimeMilliseconds());

    private SystemCatalog? Change(SystemCatalog catalog, ClusterSnapshot snapshot) =>
        catalog.LastMove == _id || catalog.Moves.Any(move => move.Id == _id) ? null
        : catalog.NextMove is { } other
            ? throw new ShardPlanException($"Slots are moving from group {other.From} to group {other.To}. Wait until that is complete.")
        : request.Kind == OperationKind.SplitGroup ? Split(catalog, snapshot)
        : ShardPlan.Merge(catalog, request.Group, request.Into, _id);

    private SystemCatalog Split(SystemCatalog catalog, ClusterSnapshot snapshot)
    {
        // The records are copied anyway, so the new group begins where the balancer would move it.
        ImmutableArray<int> nodes = PlacementPlanner.ForNewGroup(snapshot.Usage(catalog));
        nodes = nodes.Length < catalog.Replicas ? catalog.NodesOf(request.Group) : nodes;

        // A node that was restored or is cut off may know other members or incarnations than the cluster has.
        Configuration members =
            host.StatusOf(SystemCatalog.Group) is { Role: not RaftRole.Recovering, Configuration: var known }
            && known.Voters.SetEquals(snapshot.System.Members.Voters)
                ? known
                : throw new ShardPlanException("The node that runs the operations does not follow the cluster. See 'lattice status'.");
        SystemCatalog next = ShardPlan.Split(catalog, request.Group, request.Slot, members, _id, nodes);
        return next.With(next.Groups.Single(g => g.Id == next.NextMove!.To) with { IsAutomatic = request.Reason is not null });
    }

    private async Task PlanMoveAsync(StepProgress progress, CancellationToken cancellation)
    {
        ClusterSnapshot snapshot = await observer.GetSnapshotAsync();
        await store.ChangeAsync(catalog =>
        {
            SystemCatalog? next = Change(Current(catalog), snapshot);
            _move = next?.NextMove;
            return next;
        });
    }

    private async Task WaitAsync(StepProgress progress, CancellationToken cancellation)
    {
        // After a failure of the node that planned the move, this one may not have applied it yet.
        await store.ChangeAsync(static _ => null);
        if (FindOrder() is { } move)
        {
            _move = move;
            await FollowAsync(move, progress, cancellation);
        }

        progress.Report("");
        if (_move is { } ended && host.Catalog.LastMove == _id && !HasArrived(ended))
        {
            throw new OperationFailedException(
                $"The move was cancelled, and the slots stay in group {ended.From}. The log of its leader has the reason, for example "
                    + "clocks that differ."
            );
        }
    }

    private async Task FollowAsync(SlotMoveOrder move, StepProgress progress, CancellationToken cancellation)
    {
        var estimate = new MoveProgress(move, host.Catalog);
        progress.Report(estimate.Detail);
        var poll = new RetryTimer(time, Timeout.InfiniteTimeSpan, cancellation);
        for (TimeSpan observedAt = TimeSpan.Zero; FindOrder() is not null; await poll.NextAsync())
        {
            if (poll.Elapsed - observedAt >= ProgressInterval)
            {
                IReadOnlyList<GroupObservation> groups = (await observer.GetSnapshotAsync()).Groups;
                observedAt = poll.Elapsed;
                estimate.Report(progress, groups);
                CopyTime.ThrowIfOverdue(observedAt, groups, $"The move of slots from group {move.From}");
            }
        }
    }
}
