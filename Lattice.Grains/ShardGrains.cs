using Lattice.Protocol.Peers;

namespace Lattice.Grains;

internal sealed class ShardGrains(IGrainFactory grains) : IShards
{
    public IGroupCalls Of(uint group) => grains.GetGrain<IGroupGrain>(group);
}
