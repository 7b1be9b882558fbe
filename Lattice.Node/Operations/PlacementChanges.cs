using Lattice.Core.Catalog;
using Lattice.Node.Balancing;
using Lattice.Protocol.Threading;

namespace Lattice.Node.Operations;

/// <summary>Changes the placement of groups, and waits until their leaders have changed the members accordingly.</summary>
internal sealed class PlacementChanges(ClusterObserver observer, CatalogStore catalog, TimeProvider time)
{
    // Maximum time without a leader, or without the node that receives a group.
    private static readonly TimeSpan AbsenceTimeout = TimeSpan.FromMinutes(1);

    public static string Describe(GroupMove[] moves) => moves.Length == 1 ? $"{moves[0]}" : $"{moves[0]}; and {moves.Length - 1} more";

    public static GroupMove ToMove(PlacementChange change) =>
        new()
        {
            Group = change.Group,
            From = change.From.ToArray(),
            To = change.To.ToArray(),
            Reason = change.Reason,
        };

    /// <summary>Makes the moves of a plan, which is renewed after each set of concurrent moves.</summary>
    /// <returns>The number of moves.</returns>
    public async Task<int> FollowAsync(
        Func<ClusterSnapshot, IReadOnlyList<PlacementChange>> planFor,
        StepProgress progress,
        CancellationToken cancellation
    )
    {
        for (int done = 0; ; )
        {
            // An earlier attempt, or the balancer, may have left a group moving.
            ClusterSnapshot snapshot = await WaitAsync(static group => group.IsPlaced, cancellation);
            IReadOnlyList<PlacementChange> plan = planFor(snapshot);
            if (plan.Count == 0)
            {
                return done;
            }

            if (done > 4 * snapshot.Groups.Count)
            {
                throw new OperationFailedException(
                    $"After {done} moves, the load still changes faster than groups move. The moves remain."
                );
            }

            GroupMove[] moves = [.. ConcurrentMoves.OfBalance(plan).Select(ToMove)];
            progress.Report($"moving {Describe(moves)}", done, done + plan.Count);
            await MoveAsync(moves, cancellation);
            progress.Report("", done + moves.Length, done + plan.Count);
            done += moves.Length;
        }
    }

    /// <summary>
    /// Moves groups, each as soon as its nodes make no other copy. So a move costs the clients of a node no more than in a small cluster.
    /// A group whose placement has changed since the move was planned keeps that placement.
    /// </summary>
    public async Task MoveAsync(IReadOnlyList<GroupMove> moves, CancellationToken cancellation)
    {
        var queue = new MoveQueue(moves);
        for (ClusterSnapshot snapshot = await observer.GetSnapshotAsync(); !queue.IsEmpty; )
        {
            GroupMove[] next = queue.Take(snapshot);
            await catalog.ChangeAsync(now => next.Aggregate(now, Place));
            snapshot = await WaitAsync(queue.HasBegun, cancellation, waitsForAbsent: true, endsEarly: queue.CanBeginAnother);
        }

        static SystemCatalog Place(SystemCatalog now, GroupMove move) =>
            now.NodesOf(move.Group).SequenceEqual(move.From) ? now.Place(move.Group, [.. move.To]) : now;
    }

    /// <summary>Waits until groups have a leader and the members of their placement.</summary>
    /// <param name="isAwaited">Selects the groups.</param>
    /// <param name="cancellation">Cancels the wait.</param>
    /// <param name="waitsForAbsent">Whether to wait for a node that is to receive a group and is down or full.</param>
    /// <param name="endsEarly">Ends the wait before that.</param>
    public async Task<ClusterSnapshot> WaitAsync(
        Func<GroupObservation, bool> isAwaited,
        CancellationToken cancellation,
        bool waitsForAbsent = false,
        Func<ClusterSnapshot, bool>? endsEarly = null
    )
    {
        var poll = new RetryTimer(time, Timeout.InfiniteTimeSpan, cancellation);
        long began = time.GetTimestamp();
        for (long possible = began; ; await poll.NextAsync())
        {
            ClusterSnapshot snapshot = await observer.GetSnapshotAsync();
            bool IsUp(int node) => snapshot.Nodes.GetValueOrDefault(node)?.UsableBytes > 0;

            // While a node of the placement is down, the leader keeps the members that are to leave.
            bool IsOpen(GroupObservation g) =>
                g.Leader == 0
                || g.Placement.Except(g.Members.Voters).Any(node => waitsForAbsent || IsUp(node))
                || (g.IsMoving && g.Placement.All(IsUp));
            if (snapshot.Groups.Where(isAwaited).FirstOrDefault(IsOpen) is not { } open || endsEarly?.Invoke(snapshot) == true)
            {
                return snapshot;
            }

            CopyTime.ThrowIfOverdue(time.GetElapsedTime(began), snapshot.Groups, $"The move of group {open.Group}");
            possible = open.Leader != 0 && open.Placement.Except(open.Members.Voters).All(IsUp) ? time.GetTimestamp() : possible;
            if (time.GetElapsedTime(possible) > AbsenceTimeout)
            {
                throw new OperationFailedException(
                    $"Group {open.Group} has not moved to the nodes {string.Join(", ", open.Placement)}: it has no leader, or one of them "
                        + "is down or full. It keeps its replicas. The move continues when 'lattice status' shows these nodes as ready, "
                        + "unless the balancer has chosen other nodes by then."
                );
            }
        }
    }

    /// <summary>Returns why a group cannot be placed on some nodes; null if it can.</summary>
    public static string? Refusal(ClusterSnapshot snapshot, uint group, IReadOnlyList<int> nodes)
    {
        SystemCatalog now = snapshot.Catalog;
        IEnumerable<int> available = snapshot.Usage().Nodes.Where(n => n.Availability == NodeAvailability.Available).Select(n => n.Id);
        return now.NodesOf(group).IsEmpty ? $"There is no data group {group}. The cluster has the groups 1 to {now.Groups.Length}."
            : nodes.Count == 0 || nodes.Distinct().Count() < nodes.Count
                ? $"Group {group} is on the nodes {string.Join(", ", now.NodesOf(group))}, and each replica needs a node of its own."
            : nodes.Except(now.NodesOf(group)).Except(available).ToList() is [var node, ..]
                ? $"Node {node} is not a member, is down, or is short of free space: see 'lattice status --verbose'."
            : null;
    }
}
