using Lattice.Core.Telemetry;
using Lattice.Protocol.Peers;
using Lattice.Silo.Page;

namespace Lattice.Cluster.Tests.Page;

public sealed class LoadCacheTests
{
    private readonly ManualTime _time = new();
    private readonly LoadCache _cache;

    public LoadCacheTests() => _cache = new LoadCache(_time);

    [Fact]
    public void A_node_is_asked_only_for_new_samples()
    {
        Assert.Equal(0, _cache.LastOf(1));
        _cache.Add([Load(1, 2000, 4000)]);
        _cache.Add([Load(1, 6000)]);

        Assert.Equal((6000, 0), (_cache.LastOf(1), _cache.LastOf(2)));
        Assert.Equal([2000, 4000, 6000], Moments(_cache.Add([]), 1));
    }

    [Fact]
    public void The_earlier_samples_of_a_lost_node_stay()
    {
        _cache.Add([Load(1, 2000), Load(2, 2000)]);
        IReadOnlyList<NodeLoad> known = _cache.Add([Load(2, 4000)]);

        Assert.Equal([2000], Moments(known, 1));
        Assert.Equal([2000, 4000], Moments(known, 2));
    }

    [Fact]
    public void Other_values_of_a_node_are_the_latest_ones()
    {
        _cache.Add([Load(1, 2000) with { Divergences = 0, DiskFull = true }]);
        NodeLoad known = _cache.Add([Load(1, 4000) with { Divergences = 1 }])[0];

        Assert.Equal((1, false), (known.Divergences, known.DiskFull));
    }

    [Theory]
    [InlineData(-30_000)]
    [InlineData(30_000)]
    public void The_samples_of_a_node_with_a_wrong_clock_are_aligned_with_the_others(long aheadMs)
    {
        long now = _time.GetUtcNow().ToUnixTimeMilliseconds() / 2000 * 2000;
        _cache.Add([Load(1, now) with { ClockMs = now }, Load(2, now + aheadMs) with { ClockMs = now + aheadMs }]);

        Assert.Equal(now + aheadMs, _cache.LastOf(2));
        IReadOnlyList<NodeLoad> known = _cache.Add([
            Load(1, now + 2000) with
            {
                ClockMs = now,
            },
            Load(2, now + aheadMs + 2000) with
            {
                ClockMs = now + aheadMs + 300,
            },
        ]);
        Assert.Equal([now, now + 2000], Moments(known, 1));
        Assert.Equal([now, now + 2000], Moments(known, 2));
    }

    [Fact]
    public void Samples_are_kept_for_15_minutes_per_node()
    {
        for (int i = 1; i <= 2 * LoadHistory.Capacity; i++)
        {
            _cache.Add([Load(1, 2000 * i)]);
        }

        IReadOnlyList<long> moments = Moments(_cache.Add([]), 1);
        Assert.Equal((LoadHistory.Capacity, 4000L * LoadHistory.Capacity), (moments.Count, moments[^1]));
    }

    private static NodeLoad Load(int node, params long[] moments) =>
        new() { Node = node, Samples = [.. moments.Select(at => new LoadPoint(at, 1, 0, 0, 0, 0, 0, 0))] };

    private static IReadOnlyList<long> Moments(IReadOnlyList<NodeLoad> loads, int node) =>
        [.. loads.Single(l => l.Node == node).Samples.Select(s => s.At)];
}
