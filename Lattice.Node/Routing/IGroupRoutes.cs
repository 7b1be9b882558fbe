using Lattice.Protocol.Threading;

namespace Lattice.Node.Routing;

/// <summary>The ways from this node to the replicas of a group, for the <see cref="LeaderRouter"/>.</summary>
internal interface IGroupRoutes
{
    /// <summary>Returns the leader that the local replica knows, or else the node to try next; 0 if none.</summary>
    int LeaderOf(uint group);

    /// <summary>Completes when the leader differs from <paramref name="known"/>.</summary>
    Task LeaderChange(uint group, int known);

    /// <summary>Writes through the local replica.</summary>
    Task<ShardReply> WriteAsync(uint group, ReadOnlyMemory<byte> batch);

    /// <summary>Sends a write to another node; null if that is unreachable.</summary>
    ValueTask<ShardReply>? Forward(int to, uint group, ReadOnlyMemory<byte> batch);

    /// <summary>Reads from the local replica, or else from <paramref name="leader"/>; null if another attempt may succeed.</summary>
    Task<ShardReply?> QueryAsync(int leader, uint group, ReadOnlyMemory<byte> batch, bool isLinearizable, RetryTimer retry);

    /// <summary>Reports the reply of the node that <see cref="LeaderOf"/> named; null if there was none.</summary>
    void Observe(uint group, int asked, ShardReply? reply) { }
}
