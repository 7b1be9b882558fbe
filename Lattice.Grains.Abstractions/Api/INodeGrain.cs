using Lattice.Grains.Access;

namespace Lattice.Grains;

/// <summary>Tells which <see cref="IShardGrain"/> has a key; key 0. Needs no majority and no grain directory.</summary>
[Alias("lattice.node")]
public interface INodeGrain : IGrainWithIntegerKey
{
    /// <summary>Returns the id of the node that handles the call.</summary>
    [Alias("id")]
    [RequiresRole(LatticeRole.Read)]
    [ResponseTimeout("00:00:05")]
    ValueTask<int> Id();

    /// <summary>Returns the topology. Its slots are those of the bootstrap and never change. They are empty before it.</summary>
    [Alias("topology")]
    [RequiresRole(LatticeRole.Read)]
    [ResponseTimeout("00:00:05")]
    ValueTask<ClusterTopology> Topology();

    /// <summary>Returns the group that has a slot at present. It waits for the bootstrap of a new cluster.</summary>
    [Alias("group-of")]
    [RequiresRole(LatticeRole.Read)]
    [ResponseTimeout("00:00:30")]
    ValueTask<uint> GroupOf(int slot);
}
