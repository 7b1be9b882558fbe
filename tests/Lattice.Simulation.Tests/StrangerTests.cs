using Lattice.Simulation.Cluster;
using Lattice.Simulation.Runtime;

namespace Lattice.Simulation.Tests;

/// <summary>A node with the data of another cluster of the same name.</summary>
public sealed class StrangerTests
{
    [Theory]
    [InlineData(1)]
    [InlineData(2)]
    [InlineData(3)]
    public void A_node_with_the_backup_of_another_cluster_stops_and_the_others_keep_their_data(int seed)
    {
        var clock = new VirtualClock();
        SimulatedCluster cluster = QuietCluster.Start(seed, clock);
        cluster.WriteUntilDone(clock, 1, Put("own"));
        NodeBackup foreign = BackUpOtherCluster(seed + 100);
        foreach (Machine machine in cluster.Machines)
        {
            cluster.ProcessDied(machine, "killed");
        }

        foreign.Restore(cluster[2]);
        cluster[2].IsStranger = true;
        cluster.StartAll();
        clock.RunUntil(clock.Now + (20 * VirtualClock.Second));

        Assert.Null(cluster[2].Process);
        Assert.Equal("own"u8.ToArray(), cluster[cluster.LeaderOf(clock, 1)].Process!.Core.Find(1)!.Loop.State.Get("key"));
        cluster.WriteUntilDone(clock, 1, Put("later"));
    }

    private static byte[] Put(string value) =>
        new WriteBatchBuilder().Command().Put("key"u8, System.Text.Encoding.UTF8.GetBytes(value)).Build();

    /// <summary>Its terms are higher, so it would win an election.</summary>
    private static NodeBackup BackUpOtherCluster(int seed)
    {
        var clock = new VirtualClock();
        SimulatedCluster other = QuietCluster.Start(seed, clock);
        for (int i = 0; i < 10; i++)
        {
            other.WriteUntilDone(clock, 1, Put("foreign"));
            foreach (uint group in other.Groups)
            {
                other.Do(other.LeaderOf(clock, group), group, loop => loop.TransferLeadership((loop.Node % 3) + 1));
            }

            clock.RunUntil(clock.Now + VirtualClock.Second);
        }

        return NodeBackup.Take(other[2].Process!);
    }
}
