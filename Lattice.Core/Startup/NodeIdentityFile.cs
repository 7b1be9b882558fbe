using Lattice.Core.Disk;
using Lattice.Core.Upgrade;

namespace Lattice.Core.Startup;

/// <summary>
/// The node's identity in memory and in its file: it learns which cluster it belongs to, and at which feature level that works.
/// </summary>
internal sealed class NodeIdentityFile(NodeCoreOptions options, IDisk disk, NodeIdentity identity)
{
    private readonly Lock _gate = new();
    private NodeIdentity _identity = identity;

    /// <summary>Any thread.</summary>
    public NodeIdentity Identity => Volatile.Read(ref _identity);

    /// <summary>Writes down the cluster that the node belongs to, before it applies that cluster's configuration.</summary>
    /// <exception cref="NodeStartException">It belongs to another one.</exception>
    public void JoinCluster(ulong clusterId)
    {
        lock (_gate)
        {
            if (_identity.ClusterId == clusterId && _identity.ClusterName.Length > 0)
            {
                return;
            }

            if (_identity.ClusterId != 0 && _identity.ClusterId != clusterId)
            {
                throw new NodeStartException(
                    $"Node {options.Node} belongs to the cluster {_identity.ClusterId:x16} but was sent the configuration of the cluster "
                        + $"{clusterId:x16}: two clusters use the same addresses. Correct the peers in the configuration files."
                );
            }

            Save(_identity with { ClusterId = clusterId, ClusterName = options.ClusterName });
        }
    }

    /// <summary>
    /// Writes down the feature level before the node works at it: an older version that is started here later must notice before it
    /// changes anything. A level below those of this binary is raised to the lowest of them.
    /// </summary>
    /// <returns>The level at which the node works; null: the volume is full, so nothing changes yet.</returns>
    /// <exception cref="FeatureLevelException">This binary does not know the level.</exception>
    public int? RaiseLevel(int level)
    {
        lock (_gate)
        {
            // The state may be that of an earlier applied index than the identity knows of.
            level = Math.Max(level, Math.Max(_identity.Level, options.Levels.Oldest));
            FeatureLevelException.ThrowIfNewer(options.Node, level, options.Levels);
            if (level > _identity.Level)
            {
                try
                {
                    Save(_identity with { Level = level });
                }
                catch (DiskFullException)
                {
                    return null;
                }
            }

            return level;
        }
    }

    /// <summary>Records that the replica of a group is deleted, or that it is created again.</summary>
    /// <exception cref="DiskFullException">Nothing was changed.</exception>
    public void NextGeneration(uint group)
    {
        lock (_gate)
        {
            Save(_identity with { Generations = _identity.Generations.Next(group) });
        }
    }

    /// <summary>Gives replicas new incarnations, with which they have no vote. They keep their data.</summary>
    public void RenewIncarnations(IEnumerable<uint> groups)
    {
        lock (_gate)
        {
            Save(_identity with { Generations = groups.Aggregate(_identity.Generations, (all, group) => all.Next(group).Next(group)) });
        }
    }

    /// <exception cref="DiskFullException">Nothing was changed.</exception>
    public void UseHistory(ulong id)
    {
        if (Identity.History == id)
        {
            return;
        }

        lock (_gate)
        {
            Save(_identity with { History = id });
        }
    }

    private void Save(NodeIdentity changed)
    {
        changed.Save(disk, options.DataDirectory);
        Volatile.Write(ref _identity, changed);
    }
}
