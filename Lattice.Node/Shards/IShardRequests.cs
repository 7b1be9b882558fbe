namespace Lattice.Node.Shards;

/// <summary>Executes the reads and writes of shard grains, for any key. The caller authorizes them.</summary>
public interface IShardRequests
{
    /// <summary>Returns the topology with the shard map of the bootstrap, which callers may keep for good.</summary>
    ClusterTopology GetFirstTopology();

    /// <summary>Returns the group that has a slot now. It waits for the bootstrap.</summary>
    Task<uint> GroupOfAsync(int slot);

    Task<ShardReply> WriteAsync(uint group, ShardRequest request);

    /// <summary>Executes gets, or a page of a scan.</summary>
    /// <param name="group">The grain's group.</param>
    /// <param name="request">The batch.</param>
    /// <param name="scansAll">False: a page has only the keys that the group has in <see cref="GetFirstTopology"/>.</param>
    Task<ShardReply> QueryAsync(uint group, ShardRequest request, bool scansAll);
}
