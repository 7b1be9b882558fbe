using Lattice.Core.Telemetry;
using Lattice.Protocol.Peers;

namespace Lattice.Silo.Page;

/// <summary>
/// Caches the load samples of all nodes, so that nodes send only new ones, and the load of a lost node stays visible. Timestamps
/// are converted to this node's clock, because only samples of the same time can be added. Keeps 15 minutes for each node. Not
/// thread-safe.
/// </summary>
internal sealed class LoadCache(TimeProvider time)
{
    private static readonly long StepMs = (long)LoadHistory.Interval.TotalMilliseconds;

    private readonly SortedDictionary<int, Remembered> _nodes = [];

    /// <summary>Cached load of a node.</summary>
    /// <param name="Load">The load, with timestamps by this node's clock.</param>
    /// <param name="AheadMs">Difference between the clocks, in whole sample intervals; positive: the other node's clock is
    /// ahead.</param>
    /// <param name="LastMs">Time of the newest sample by the other node's clock.</param>
    private sealed record Remembered(NodeLoad Load, long AheadMs, long LastMs);

    /// <summary>Returns the time of a node's newest sample by its own clock, in milliseconds since 1970; 0: none.</summary>
    public long LastOf(int node) => _nodes.GetValueOrDefault(node)?.LastMs ?? 0;

    /// <summary>Adds new samples, and returns the load of all nodes.</summary>
    public IReadOnlyList<NodeLoad> Add(IReadOnlyList<NodeLoad> told)
    {
        foreach (NodeLoad load in told)
        {
            Remembered? former = _nodes.GetValueOrDefault(load.Node);
            IReadOnlyList<LoadPoint> known = former?.Load.Samples ?? [];
            long aheadMs = AheadOf(load, former);
            long after = known is [.., var newest] ? newest.At : 0;
            IEnumerable<LoadPoint> added = load.Samples.Select(s => s with { At = s.At - aheadMs }).Where(s => s.At > after);
            _nodes[load.Node] = new Remembered(
                load with
                {
                    Samples = [.. known.Concat(added).TakeLast(LoadHistory.Capacity)],
                },
                aheadMs,
                load.Samples is [.., var last] ? last.At : former?.LastMs ?? 0
            );
        }

        return [.. _nodes.Values.Select(n => n.Load)];
    }

    /// <summary>Returns the difference between the clocks. Ignores changes below a sample interval, which the transfer can cause.</summary>
    private long AheadOf(NodeLoad load, Remembered? former)
    {
        if (load.ClockMs == 0)
        {
            return 0;
        }

        long aheadMs = load.ClockMs - time.GetUtcNow().ToUnixTimeMilliseconds();
        long before = former?.AheadMs ?? 0;
        return Math.Abs(aheadMs - before) < StepMs ? before : (long)Math.Round((double)aheadMs / StepMs) * StepMs;
    }
}
