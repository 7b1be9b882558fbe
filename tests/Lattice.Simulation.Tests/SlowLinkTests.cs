using Lattice.Simulation.Cluster;
using Lattice.Simulation.Network;
using Lattice.Simulation.Runtime;

namespace Lattice.Simulation.Tests;

/// <summary>A message that takes longer than a heartbeat is not lost, and must not be repeated until the link is full of copies.</summary>
public sealed class SlowLinkTests
{
    [Theory]
    [InlineData(true, 1_000_000)]
    [InlineData(true, 300_000)]
    [InlineData(false, 1_000_000)]
    public void An_empty_node_catches_up_at_about_the_speed_of_its_link(bool needsSnapshot, int bytesPerSecond)
    {
        const int Records = 30;
        var clock = new VirtualClock();
        SimulatedCluster cluster = QuietCluster.Start(1, clock, profile => profile with { Replica = new(), SnapshotInterval = 10_000 });
        var random = new Random(1);
        for (int i = 0; i < Records; i++)
        {
            byte[] value = new byte[1_000_000];
            random.NextBytes(value);
            cluster.WriteUntilDone(clock, 1, new WriteBatchBuilder().Command().Put([(byte)(i + 1)], value).Build());
        }

        clock.RunUntil(clock.Now + (10 * VirtualClock.Second));
        int leader = cluster.LeaderOf(clock, 1);
        Machine empty = cluster[(leader % 3) + 1];
        ulong commit = cluster[leader].Process!.Core.Find(1)!.Status.Commit;
        cluster.Do(leader, 1, loop => loop.Compact(needsSnapshot ? commit : 0));
        cluster.Network.SetQuality(leader, empty.Id, LinkQuality.Good with { Bandwidth = bytesPerSecond });
        cluster.ProcessDied(empty, "killed");
        empty.Wipe();

        bool hasCaughtUp = clock.RunUntil(clock.Now + (2L * Records * 1_000_000 / bytesPerSecond * VirtualClock.Second), () =>
            empty.Process?.Core.Find(1)?.Status.Applied.Index >= commit
        );

        Assert.True(hasCaughtUp, $"It has applied {empty.Process?.Core.Find(1)?.Status.Applied.Index} of {commit}.");
    }
}
