using Lattice.Protocol.Peers;

namespace Lattice.NodeSimulation.Nodes;

/// <summary>The shard grains. Every node has an activation of each.</summary>
internal sealed class LocalShards(IGroupHandlers handlers) : IShards
{
    public IGroupCalls Of(uint group) => handlers.Of(group);
}
