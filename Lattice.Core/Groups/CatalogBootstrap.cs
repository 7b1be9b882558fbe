using System.Text;
using Lattice.Core.Catalog;
using Lattice.Core.Consensus;
using Lattice.Core.Replication;
using Lattice.Core.Startup;
using Lattice.Grains.Requests;

namespace Lattice.Core.Groups;

/// <summary>
/// Writes the catalog of a new cluster after the system group has elected its first leader. Waits for a while until all
/// configured nodes are known, so that they are the initial members of the data groups. Later nodes are added to the groups.
/// </summary>
internal sealed class CatalogBootstrap(NodeCoreOptions options)
{
    private readonly int _timeoutTicks = 4 * options.Replica.ElectionTicks;
    private int _ticksAsLeader;
    private bool _inFlight;

    /// <summary>Called in the system group's loop.</summary>
    public void Tick(ReplicaLoop system)
    {
        RaftNode raft = system.Raft;
        if (raft.Role != RaftRole.Leader || raft.Configuration.ClusterId == 0 || _inFlight)
        {
            _ticksAsLeader = 0;
            return;
        }

        _ticksAsLeader++;
        if (
            _ticksAsLeader < _timeoutTicks
            && raft.Configuration.Voters.Any(node => raft.Configuration.Incarnations.GetValueOrDefault(node) == 0)
        )
        {
            return;
        }

        // The write requires that the record does not exist. If two successive leaders write a catalog, the first one wins.
        byte[] key = Encoding.UTF8.GetBytes(SystemCatalog.Key);
        SystemCatalog catalog = SystemCatalog.CreateNew(options.ClusterName, raft.Configuration, options.Shards, options.Limits);
        byte[] value = (options.Replicas == 0 ? catalog : catalog.WithFirstPlacement(options.Replicas, raft.Configuration)).Encode();
        _inFlight = true;
        system.Write(SystemRecordBatch.Write(key, value, Condition.IsAbsent(key)), _ => _inFlight = false);
    }
}
