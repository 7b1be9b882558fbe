using Lattice.Grains.Requests;
using Lattice.Simulation.Cluster;
using Lattice.Simulation.Disk;
using Lattice.Simulation.Runtime;

namespace Lattice.Simulation.Tests;

public sealed class MisdirectedWriteTests
{
    [Theory]
    [InlineData(1)]
    [InlineData(2)]
    [InlineData(3)]
    public void A_node_refuses_a_log_with_a_misdirected_write_and_is_rebuilt(int seed)
    {
        VirtualClock clock = new();
        SimulatedCluster cluster = QuietCluster.Start(seed, clock);
        byte[] put = WriteBatch.Encode([new Command([], [Operation.Put("key"u8.ToArray(), "value"u8.ToArray())])]);
        ConvergenceCheck check = new(cluster);
        check.Converge();
        Machine leader = cluster[cluster.LeaderOf(clock, 1)];
        leader.Damaged = true;
        leader.Disk.Misdirected = new MisdirectedWrite(leader.Disk, leader.Random, cluster.Coverage);
        cluster.WriteUntilDone(clock, 1, put);
        check.Await(() => leader.Disk.Misdirected is null, () => "No write was misdirected.");

        cluster.ProcessDied(leader, "killed");
        check.Converge();

        Assert.Equal(1, cluster.Coverage["node: refused a damaged disk"]);
        Assert.Equal("value"u8.ToArray(), leader.Process!.Core.Find(1)!.Loop.State.Get("key"));
    }
}
