using System.Collections.Immutable;
using Lattice.Core.Consensus;
using Lattice.Simulation.Cluster;
using Lattice.Simulation.Runtime;

namespace Lattice.Simulation.Faults;

/// <summary>Groups that move to other nodes. Unlike the balancer, this waits neither for earlier moves nor for failed nodes.</summary>
internal static class PlacementFaults
{
    private const int Replicas = 3;

    public static void Move(SimulatedCluster cluster, SeededRandom random, IReadOnlySet<int> leaving) =>
        CatalogChanges.Propose(cluster, (catalog, members) =>
        {
            // With a corrupt replica, the others have to stay until they have outvoted it.
            if (cluster.Machines.Any(m => m.Corruption is not null) || Draw(members, random, leaving) is not { Length: Replicas } nodes)
            {
                return null;
            }

            cluster.Coverage.Count("placement: moves ordered");
            return catalog.WithReplicas(Replicas, members.Voters).Place(random.Pick(catalog.Groups).Id, nodes);
        });

    /// <summary>Draws a placement.</summary>
    public static ImmutableArray<int> Draw(Configuration members, SeededRandom random, IEnumerable<int> except)
    {
        List<int> nodes = [.. members.Voters.Except(except).Where(node => members.IncarnationOf(node) != 0)];
        random.Mix(nodes);
        return [.. nodes.Take(Replicas)];
    }
}
