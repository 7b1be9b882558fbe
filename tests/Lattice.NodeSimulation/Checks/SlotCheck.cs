using Lattice.Core.Catalog;
using Lattice.Core.Replication;
using Lattice.Grains.Requests;

namespace Lattice.NodeSimulation.Checks;

internal static class SlotCheck
{
    // A move may be between its steps.
    private const long Timeout = 30 * VirtualClock.Second;

    /// <summary>Checks that in a healthy cluster the leader of each slot's group has that slot.</summary>
    public static void Run(SimulatedCluster cluster)
    {
        for (
            long began = cluster.Clock.Now;
            FindUnserved(cluster) is { } slot;
            cluster.Clock.RunUntil(cluster.Clock.Now + VirtualClock.Second)
        )
        {
            if (cluster.Clock.Now - began > Timeout)
            {
                throw new SimulationFailure(
                    $"The status was Healthy, and no group serves slot {slot}.\n{new ConvergenceCheck(cluster).Describe()}"
                );
            }
        }

        cluster.Coverage.Count("checks: healthy clusters serve all slots");
    }

    private static int? FindUnserved(SimulatedCluster cluster)
    {
        SystemCatalog catalog = cluster.Catalog;
        ReplicaStatus?[] leaders = [.. cluster.Groups.Select(group => cluster.LeaderOf(group, out _))];
        return Enumerable
            .Range(0, SlotHash.Slots)
            .Cast<int?>()
            .FirstOrDefault(slot => !IsServed(slot!.Value, catalog.GroupOf(slot.Value)!.Value));

        bool IsServed(int slot, uint group) =>
            leaders[group] is { } leader && (leader.Slots?.Owned.Contains(slot) ?? catalog.FirstGroupOf(slot) == group);
    }
}
