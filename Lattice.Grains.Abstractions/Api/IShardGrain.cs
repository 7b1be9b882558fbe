using Lattice.Grains.Access;

namespace Lattice.Grains;

/// <summary>
/// Serves requests to one Raft group, keyed by the group's id. Every node has an activation, which also serves the keys that have moved to
/// other groups. <see cref="ShardGrainExtensions"/> has the typed methods.
/// </summary>
[Alias("lattice.shard")]
public interface IShardGrain : IGrainWithIntegerKey
{
    /// <summary>Replicates and executes a write batch. Responds after a majority has persisted and the leader has applied it.</summary>
    /// <param name="request">An encoded write batch; see <c>docs/internals/wire-format.md</c>.</param>
    [Alias("write")]
    [RequiresRole(LatticeRole.Write)]
    [ResponseTimeout("00:00:30")]
    ValueTask<ShardReply> Write(ShardRequest request);

    /// <summary>Executes a query batch. A scan returns the keys that the group has in <see cref="INodeGrain.Topology"/>.</summary>
    [Alias("query")]
    [RequiresRole(LatticeRole.Read)]
    [ResponseTimeout("00:00:30")]
    ValueTask<ShardReply> Query(ShardRequest request);

    /// <summary>Like <see cref="Query"/>, but a scan returns the keys of all groups.</summary>
    [Alias("query-all")]
    [RequiresRole(LatticeRole.Read)]
    [ResponseTimeout("00:00:30")]
    ValueTask<ShardReply> QueryAll(ShardRequest request);
}
