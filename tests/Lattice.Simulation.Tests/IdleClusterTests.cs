using Lattice.Grains.Requests;
using Lattice.Simulation.Clients;
using Lattice.Simulation.Cluster;
using Lattice.Simulation.Network;
using Lattice.Simulation.Runtime;

namespace Lattice.Simulation.Tests;

/// <summary>An idle or nearly idle cluster must keep its leader, whatever the election timeout.</summary>
public sealed class IdleClusterTests
{
    private const uint Group = 1;

    [Theory]
    [InlineData(4)]
    [InlineData(5)]
    [InlineData(8)]
    [InlineData(10)]
    public void The_leader_of_an_idle_cluster_stays_leader(int electionTicks) =>
        KeepsItsOffice(electionTicks, static (_, clock, _, _) => clock.RunUntil(clock.Now + (120 * VirtualClock.Second)));

    [Theory]
    [InlineData(4)]
    [InlineData(5)]
    [InlineData(8)]
    [InlineData(10)]
    [Full(Part.Simulator)]
    public void The_leader_of_a_nearly_idle_cluster_stays_leader(int electionTicks) =>
        KeepsItsOffice(electionTicks, static (cluster, clock, leader, random) =>
        {
            for (int i = 0; i < 100; i++)
            {
                clock.RunUntil(clock.Now + (random.Between(500L, 2_500L) * VirtualClock.Millisecond));
                cluster.Call(leader, CallKind.LinearizableQuery, Group, QueryBatch.EncodeGets(["key"u8.ToArray()]), static _ => { });
            }
        });

    private static void KeepsItsOffice(int electionTicks, Action<SimulatedCluster, VirtualClock, int, SeededRandom> pass)
    {
        for (int seed = 1; seed <= 40; seed++)
        {
            var clock = new VirtualClock();
            SimulatedCluster cluster = QuietCluster.Start(seed, clock, p =>
                p with
                {
                    Network = LinkQuality.Good with { MinimumDelay = 10 * VirtualClock.Millisecond },
                    Replica = p.Replica with { ElectionTicks = electionTicks },
                }
            );
            clock.RunUntil(20 * VirtualClock.Second);
            ulong? term = cluster.LeaderOf(Group, out int leader)?.Term;
            Assert.NotNull(term);
            pass(cluster, clock, leader, new SeededRandom((ulong)seed));
            Assert.Equal((term, leader), (cluster.LeaderOf(Group, out int now)?.Term, now));
        }
    }
}
