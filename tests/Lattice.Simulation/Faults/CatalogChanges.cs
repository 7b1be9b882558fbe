using System.Text;
using Lattice.Core.Catalog;
using Lattice.Core.Consensus;
using Lattice.Core.Upgrade;
using Lattice.Grains.Requests;
using Lattice.Simulation.Cluster;

namespace Lattice.Simulation.Faults;

internal static class CatalogChanges
{
    /// <summary>Proposes a change of the catalog once, if the cluster has a leader and the feature level for it.</summary>
    /// <param name="cluster">The cluster.</param>
    /// <param name="change">Gets the catalog and the members of the system group. Returns null if nothing is to change.</param>
    public static void Propose(SimulatedCluster cluster, Func<SystemCatalog, Configuration, SystemCatalog?> change)
    {
        SystemCatalog catalog = cluster.Catalog;
        if (
            cluster.LeaderOf(SystemCatalog.Group, out int leader) is not { Configuration: { IsJoint: false } members }
            || !catalog.IsBootstrapped
            || cluster.Machines.Any(machine => machine.FormerVersion is { } former && !new EntryRules(former.Newest).HasSystemRecords)
            || change(catalog, members) is not { } next
        )
        {
            return;
        }

        byte[] key = Encoding.UTF8.GetBytes(SystemCatalog.Key);
        cluster.Trace.Line(0, $"proposes the placement {string.Join(", ", next.Groups.Select(g => string.Join(' ', g.Nodes)))}");
        cluster.Do(leader, SystemCatalog.Group, system =>
            system.Write(SystemRecordBatch.Write(key, next.Encode(), Condition.HasValue(key, catalog.Encode())), static _ => { })
        );
    }
}
