using Lattice.Grains.Access;

namespace Lattice.Grains;

/// <summary>
/// Serves requests to one Raft group, keyed by the group's id. Every silo has an activation beside its replica. Applications use
/// <c>Lattice.Client</c>. Grains of an application in the same cluster may call this interface directly.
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

    /// <summary>Executes a query batch.</summary>
    [Alias("query")]
    [RequiresRole(LatticeRole.Read)]
    [ResponseTimeout("00:00:30")]
    ValueTask<ShardReply> Query(ShardRequest request);
}
