using Lattice.Node.Hosting;
using Lattice.Node.Peers;
using Lattice.Protocol.Peers;
using Lattice.Protocol.Threading;

namespace Lattice.Node.Operations;

/// <summary>Queries all nodes for their membership, and calls them.</summary>
internal sealed class ClusterObserver(PeerDirectory peers, IShards shards, CatalogStore catalog, TimeProvider time)
{
    private static readonly TimeSpan Timeout = TimeSpan.FromMilliseconds(700);
    private static readonly TimeSpan BusyNodeTimeout = TimeSpan.FromSeconds(2);

    /// <summary>
    /// Returns a snapshot from the nodes that respond. Callers take the other nodes for down. A running node that misses the snapshot
    /// may only be busy, so it gets a second chance with more time.
    /// </summary>
    internal async Task<ClusterSnapshot> GetSnapshotAsync()
    {
        ClusterSnapshot snapshot = await AskNodesAsync(Timeout);
        bool isComplete = peers.Known.All(known => snapshot.Nodes.ContainsKey(known.Node));
        return isComplete ? snapshot : await AskNodesAsync(BusyNodeTimeout);
    }

    /// <summary>Takes snapshots until a condition holds. A busy node may be missing in each of them.</summary>
    /// <param name="wanted">The condition; may act on the snapshot.</param>
    /// <param name="within">Timeout.</param>
    /// <param name="cancellation">Cancels the wait.</param>
    /// <returns>Whether the condition held in time.</returns>
    internal async Task<bool> WaitForAsync(Func<ClusterSnapshot, Task<bool>> wanted, TimeSpan within, CancellationToken cancellation)
    {
        for (var poll = new RetryTimer(time, within, cancellation); !await wanted(await AskNodesAsync(Timeout)); )
        {
            if (!await poll.NextAsync())
            {
                return false;
            }
        }

        return true;
    }

    /// <summary>Takes snapshots until a condition holds or the time is over, and returns the last one.</summary>
    internal async Task<ClusterSnapshot> WaitUntilAsync(Func<ClusterSnapshot, bool> holds, TimeSpan within, CancellationToken cancellation)
    {
        ClusterSnapshot latest = null!;
        await WaitForAsync(snapshot => Task.FromResult(holds(latest = snapshot)), within, cancellation);
        return latest;
    }

    /// <summary>Like <see cref="GetSnapshotAsync"/>, but gives the groups time to elect their leaders.</summary>
    internal async Task<ClusterSnapshot> WaitForLeadersAsync(TimeSpan within, CancellationToken cancellation)
    {
        var poll = new RetryTimer(time, within, cancellation);
        ClusterSnapshot snapshot = await GetSnapshotAsync();
        while (snapshot.Leaderless.Count > 0 && await poll.NextAsync())
        {
            snapshot = await GetSnapshotAsync();
        }

        return snapshot;
    }

    /// <summary>Waits until no responding node is behind. Returns false if the time is over.</summary>
    internal async Task<bool> WaitForNodesAsync(
        Func<ClusterSnapshot, NodeMembership, bool> isBehind,
        StepProgress progress,
        TimeSpan within,
        CancellationToken cancellation
    )
    {
        return HaveFollowed(await WaitUntilAsync(HaveFollowed, within, cancellation));

        bool HaveFollowed(ClusterSnapshot snapshot) =>
            progress.ReportWaiting(
                "node",
                [.. snapshot.Nodes.Values.Where(node => isBehind(snapshot, node)).Select(node => node.Node)],
                snapshot.Nodes.Count
            );
    }

    /// <summary>Calls the leader of each open group, again at an interval, until no group is open.</summary>
    /// <param name="isOpen">Whether a group is not as wanted yet.</param>
    /// <param name="call">Makes the call, given the open groups; false if it was not made or not answered.</param>
    /// <returns>The groups that are still open when the time is over.</returns>
    internal async Task<IReadOnlyList<uint>> ChangeGroupsAsync(
        Func<GroupObservation, bool> isOpen,
        Func<GroupObservation, IReadOnlyList<uint>, Task<bool>> call,
        (TimeSpan Interval, TimeSpan Within) pace,
        StepProgress progress,
        CancellationToken cancellation
    )
    {
        var asked = new Dictionary<uint, long>();
        uint[] open = [];
        await WaitForAsync(ChangeAsync, pace.Within, cancellation);
        return open;

        async Task<bool> ChangeAsync(ClusterSnapshot snapshot)
        {
            open = [.. snapshot.Groups.Where(isOpen).Select(group => group.Group)];
            bool isDone = progress.ReportWaiting("group", open, snapshot.Groups.Count);
            foreach (GroupObservation group in snapshot.Groups.Where(isOpen))
            {
                bool isDue = !asked.TryGetValue(group.Group, out long last) || time.GetElapsedTime(last) >= pace.Interval;
                long now = time.GetTimestamp();
                if (isDue && await call(group, open))
                {
                    asked[group.Group] = now;
                }
            }

            return isDone;
        }
    }

    /// <summary>Calls the leader of the system group until it has committed a change. Returns false if the time is over.</summary>
    internal Task<bool> CommitAsync(Func<IOperatorCalls, ValueTask<bool>> change, TimeSpan within, CancellationToken cancellation) =>
        WaitForAsync(
            snapshot =>
            {
                FullDisks.RequireSpaceForChange(snapshot);
                return peers.AskOperatorAsync(snapshot.System.Leader, change, System.Threading.Timeout.InfiniteTimeSpan);
            },
            within,
            cancellation
        );

    /// <inheritdoc cref="PeerDirectory.CallOperatorAsync"/>
    internal Task<bool> CallAsync(int node, Func<IOperatorCalls, ValueTask> what) => peers.CallOperatorAsync(node, what);

    /// <summary>Asks the shard grain of a group for a change. Returns whether the group's leader has answered.</summary>
    internal async Task<bool> CallShardAsync(uint group, Func<IGroupCalls, ValueTask<bool>> change)
    {
        try
        {
            return await change(shards.Of(group));
        }
        catch (Exception e) when (UnansweredCall.Is(e))
        {
            // The next snapshot shows whether the call had an effect.
            return false;
        }
    }

    private async Task<ClusterSnapshot> AskNodesAsync(TimeSpan timeout)
    {
        NodeMembership?[] answers = await Task.WhenAll(
            peers.Known.Select(known => peers.AskOperatorAsync(known.Node, static node => node.Membership(), timeout))
        );
        return new ClusterSnapshot(answers.OfType<NodeMembership>(), await catalog.GetAsync(Timeout));
    }
}
