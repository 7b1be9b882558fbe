using Lattice.Core.Catalog;
using Lattice.Core.Consensus;
using Lattice.Simulation.Cluster;
using Lattice.Simulation.Runtime;

namespace Lattice.Simulation.Faults;

/// <summary>Slots that move to another group, which may be a new one.</summary>
internal static class SlotFaults
{
    private const int MaxGroups = 5;

    /// <summary>Moves a unit of slots, unless another one is moving.</summary>
    public static void Move(SimulatedCluster cluster, SeededRandom random)
    {
        if (cluster.Machines.All(m => m.Process is { Alive: true }))
        {
            CatalogChanges.Propose(cluster, (catalog, members) =>
                catalog.NextMove is null ? Order(cluster, random, catalog, members) : null
            );
        }
    }

    private static SystemCatalog Order(SimulatedCluster cluster, SeededRandom random, SystemCatalog catalog, Configuration members)
    {
        uint unit = random.Pick(cluster.Units);
        uint from = cluster.GroupOf(unit);
        List<uint> others = [.. catalog.Groups.Select(g => g.Id).Where(g => g != from)];
        SystemCatalog next = catalog;
        if (others.Count == 0 || (catalog.Groups.Length < MaxGroups && random.Chance(0.3)))
        {
            next = catalog.AddGroup(members, catalog.Replicas == 0 ? [] : PlacementFaults.Draw(members, random, except: []));
            others = [next.Groups[^1].Id];
        }

        (int first, int end) = cluster.RangeOf(unit);
        return next.AddMove(new SlotMoveOrder((ulong)cluster.Clock.Now, from, random.Pick(others), [new SlotSpan(first, end)]));
    }
}
