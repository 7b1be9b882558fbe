using System.Buffers.Binary;
using System.Collections.Immutable;
using Lattice.Core.Balancing;
using Lattice.Core.Catalog;
using Lattice.Core.Consensus;
using Lattice.Core.Hosting;
using Lattice.Grains.Requests;
using Lattice.Node.HomeGroups;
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
    HomeSessions sessions,
    TimeProvider time
) : IOperation
{
    // A clock that is ahead runs a sixteenth slower.
    private const int CatchUpFactor = 16;

    private static readonly TimeSpan ReadTimeout = TimeSpan.FromSeconds(3);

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
        if (snapshot.UpgradeRefusal is { } refusal)
        {
            return Refused(refusal);
        }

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
            return
                Change(Current(host.Catalog), snapshot) is { NextMove: { } move } next
                && next.Returns(move)
                && await IsForwardedToAsync(move)
                ? Refused(
                    $"Group {move.To} gave these slots up less than ten minutes ago, and clients of version 0.2 or earlier, or grains that "
                        + "call shards directly, write to them. A repeated write could be executed twice. Repeat the command later. "
                        + "Nothing was done."
                )
                : OperationPlan.Go;
        }
        catch (ShardPlanException e)
        {
            return Refused($"{e.Message} Nothing was done.");
        }
    }

    /// <inheritdoc/>
    public Task<string> RollBackAsync(StepProgress progress, CancellationToken cancellation) =>
        Task.FromResult("Slots that began to move continue to move to their new group. To return them, merge the groups after that.");

    private static IEnumerable<int> SlotsOf(SlotMoveOrder move) => Enumerable.Range(0, SlotHash.Slots).Where(move.Contains);

    private static OperationPlan Refused(string why) => new() { Refusal = why };

    // Without a replica here, the leader of the source finds the difference.
    private TimeSpan ClockAhead(uint group) =>
        TimeSpan.FromMilliseconds(
            host.StatusOf(request.Group) is null || host.StatusOf(request.Into) is null ? 0 : host.StatusOf(group)?.ClockAheadMs ?? 0
        );

    private SystemCatalog Current(SystemCatalog catalog) => catalog.ForgetOldMoves((ulong)time.GetUtcNow().ToUnixTimeMilliseconds());

    /// <summary>
    /// Forwarded writes go to the former owners first (<see cref="HomeWrite"/>). One that owns the slot again would execute a repeated
    /// write, although a later owner already has.
    /// </summary>
    private async Task<bool> IsForwardedToAsync(SlotMoveOrder move) =>
        await sessions.IsInUseAsync(move.From, ReadTimeout) || await sessions.IsInUseAsync(move.To, ReadTimeout);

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
        long began = time.GetTimestamp();
        var poll = new RetryTimer(time, Timeout.InfiniteTimeSpan, cancellation);
        while (host.Catalog.Moves.FirstOrDefault(order => order.Id == _id) is { } move)
        {
            _move = move;
            progress.Report($"moving slots from group {move.From} to group {move.To}");

            // The sizes are read now, because a new group had no replica at the beginning.
            if (time.GetElapsedTime(began) is var waited && waited > CopyTime.Shortest)
            {
                CopyTime.ThrowIfOverdue(waited, (await observer.GetSnapshotAsync()).Groups, $"The move of slots from group {move.From}");
            }

            await poll.NextAsync();
        }

        progress.Report("");
        if (
            _move is { } ended
            && host.Catalog is var now
            && now.LastMove == _id
            && !SlotsOf(ended).Any(slot => now.GroupOf(slot) == ended.To)
        )
        {
            throw new OperationFailedException(
                $"The move was cancelled, and the slots stay in group {ended.From}. The log of its leader has the reason, for example "
                    + "clocks that differ."
            );
        }
    }
}
