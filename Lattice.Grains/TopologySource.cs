using Lattice.Core.Catalog;
using Lattice.Core.Hosting;
using Lattice.Core.Upgrade;
using Lattice.Grains.Streams;

namespace Lattice.Grains;

/// <summary>Returns the topology that clients need to route requests, as this node knows it.</summary>
public sealed class TopologySource(NodeInfo info, ReplicaHost host, GatewayDirectory gateways)
{
    public int Node => info.Node;

    /// <summary>Optional features of the protocol that clients can use.</summary>
    internal NodeFeatures Features =>
        host.Level >= FeatureLevels.SlotMoves ? NodeFeatures.Calls | NodeFeatures.SlotChecks : NodeFeatures.Calls;

    /// <param name="isCurrent">
    /// Whether to return the current shard map. Callers that do not follow slots to other groups get that of the bootstrap
    /// (<see cref="HomeGroups.HomeGroupRouter"/>).
    /// </param>
    public ClusterTopology Get(bool isCurrent)
    {
        SystemCatalog catalog = host.Catalog;
        return new ClusterTopology
        {
            Name = info.ClusterName,
            ClusterId = catalog.ClusterId,
            Slots = [.. (isCurrent ? catalog.Map : catalog.Slots).Select(range => new SlotRun(range.First, range.Group))],
            Gateways = gateways.Known(),
        };
    }
}
