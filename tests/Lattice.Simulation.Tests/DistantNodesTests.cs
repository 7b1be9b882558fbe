using Lattice.Simulation.Cluster;
using Lattice.Simulation.Network;
using Lattice.Simulation.Runtime;

namespace Lattice.Simulation.Tests;

/// <summary>With 60 ms between the nodes, a request waits for its own round trip, and not for that of the request before it.</summary>
public sealed class DistantNodesTests
{
    private const long RoundTrip = 60 * VirtualClock.Millisecond;

    private readonly ClientScenario _s = new();

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void Requests_that_arrive_all_the_time_take_little_more_than_one_round_trip(bool writes) =>
        _s.Run(async () =>
        {
            await _s.DelayAsync(20_000);
            foreach ((Machine from, Machine to) in _s.Cluster.Machines.SelectMany(_ => _s.Cluster.Machines, (from, to) => (from, to)))
            {
                _s.Cluster.Network.SetQuality(from.Id, to.Id, LinkQuality.Good with { MinimumDelay = RoundTrip / 2 });
            }

            string key = _s.KeysOf(1).First();
            List<Task<long>> requests = [];
            for (int i = 0; i < 1000; i++)
            {
                requests.Add(TimeAsync(() => writes ? _s.Client.PutAsync(key, "1") : _s.Client.GetAsync(key)));
                await _s.DelayAsync(2);
            }

            Assert.InRange((await Task.WhenAll(requests)).Skip(500).Average() / RoundTrip, 1, 1.25);
        });

    private async Task<long> TimeAsync(Func<Task> request)
    {
        long began = _s.Clock.Now;
        await request();
        return _s.Clock.Now - began;
    }
}
