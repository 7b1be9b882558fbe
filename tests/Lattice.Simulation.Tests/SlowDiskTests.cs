using Lattice.Simulation.Cluster;
using Lattice.Simulation.Runtime;

namespace Lattice.Simulation.Tests;

/// <summary>A node whose process and network are well, and whose disk is not.</summary>
public sealed class SlowDiskTests
{
    [Theory]
    [InlineData(100_000)]
    [InlineData(20)]
    public void A_leader_whose_disk_hangs_or_is_very_slow_hands_over_and_does_not_lead_again(long secondsPerSync)
    {
        var s = new ClientScenario();
        s.Run(() => s.DelayAsync(20_000));
        s.Run(() => s.Client.PutAsync("key", "0"));
        uint group = s.GroupOf("key");
        Machine slow = s.Cluster[s.Cluster.LeaderOf(s.Clock, group)];
        slow.SyncTime = secondsPerSync * VirtualClock.Second;

        // The time of each sync is random. Now and then one is too short to count as a stall.
        long stalledPut = Enumerable.Range(0, 3).Select(_ => TimeOfPut()).First(time => time >= VirtualClock.Second);
        Assert.InRange(stalledPut, VirtualClock.Second, 4 * VirtualClock.Second);

        // The leader balancer prefers this node, and writes wait during each of its attempts.
        Assert.All(Enumerable.Range(0, 300), _ => Assert.InRange(TimeOfPut(), 0, 300 * VirtualClock.Millisecond));
        Assert.NotEqual(slow.Id, s.Cluster.LeaderOf(s.Clock, group));

        long TimeOfPut()
        {
            s.Run(() => s.DelayAsync(100));
            long began = s.Clock.Now;
            s.Run(() => s.Client.PutAsync("key", "1"));
            return s.Clock.Now - began;
        }
    }
}
