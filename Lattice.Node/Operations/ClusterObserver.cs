using Lattice.Core.Hosting;
using Lattice.Node.Hosting;
using Lattice.Node.Peers;
using Lattice.Protocol.Peers;

namespace Lattice.Node.Operations;

/// <summary>Queries all nodes for their membership, and calls them.</summary>
internal sealed class ClusterObserver(PeerDirectory peers, ReplicaHost host, TimeProvider time)
{
    private static readonly TimeSpan Timeout = TimeSpan.FromMilliseconds(700);

    /// <summary>Delay between two queries.</summary>
    internal static TimeSpan Pause { get; } = TimeSpan.FromMilliseconds(20);

    /// <summary>Returns a snapshot from the nodes that respond.</summary>
    internal async Task<ClusterSnapshot> GetSnapshotAsync()
    {
        NodeMembership?[] answers = await Task.WhenAll(
            peers.Known.Select(known => peers.AskOperatorAsync(known.Node, static node => node.Membership(), Timeout))
        );
        return new ClusterSnapshot(answers.OfType<NodeMembership>(), host.Catalog);
    }

    /// <summary>Takes snapshots until a condition holds.</summary>
    /// <param name="wanted">The condition; may act on the snapshot.</param>
    /// <param name="within">Timeout.</param>
    /// <param name="cancellation">Cancels the wait.</param>
    /// <returns>Whether the condition held in time.</returns>
    internal async Task<bool> WaitForAsync(Func<ClusterSnapshot, Task<bool>> wanted, TimeSpan within, CancellationToken cancellation)
    {
        long began = time.GetTimestamp();
        for (; ; )
        {
            if (await wanted(await GetSnapshotAsync()))
            {
                return true;
            }

            if (time.GetElapsedTime(began) >= within)
            {
                return false;
            }

            await Task.Delay(Pause, time, cancellation);
        }
    }

    /// <summary>Waits until all groups have a leader.</summary>
    /// <returns>The last snapshot.</returns>
    internal async Task<ClusterSnapshot> WaitForLeadersAsync(TimeSpan within, CancellationToken cancellation)
    {
        ClusterSnapshot latest = null!;
        await WaitForAsync(
            snapshot =>
            {
                latest = snapshot;
                return Task.FromResult(snapshot.Leaderless.Count == 0);
            },
            within,
            cancellation
        );
        return latest;
    }

    /// <summary>Calls a node.</summary>
    /// <returns>Whether it responded.</returns>
    internal async Task<bool> CallAsync(int node, Func<IOperatorCalls, ValueTask> what)
    {
        if (peers.FindOperator(node) is not { } service)
        {
            return false;
        }

        try
        {
            await what(service);
            return true;
        }
        catch (Exception e) when (UnansweredCall.Is(e))
        {
            // The next snapshot shows whether the call had an effect.
            return false;
        }
    }
}
