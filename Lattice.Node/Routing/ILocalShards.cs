using Lattice.Core.Hosting;

namespace Lattice.Node.Routing;

/// <summary>Local replicas as seen by the <see cref="LeaderForwarder"/>.</summary>
internal interface ILocalShards
{
    /// <summary>Returns the leader that the local replica knows, or the presumed one of a group on other nodes; 0 if none.</summary>
    int LeaderOf(uint group);

    /// <summary>Completes when the leader differs from <paramref name="known"/>.</summary>
    Task LeaderChange(uint group, int known);

    /// <summary>Writes through the local replica.</summary>
    Task<ShardReply> WriteAsync(uint group, ReadOnlyMemory<byte> batch);

    /// <summary>Reports the reply of the node that <see cref="LeaderOf"/> named; null if there was none.</summary>
    void Observe(uint group, int asked, ShardReply? reply) { }
}

internal sealed class HostShards(ReplicaHost host, LeaderChangeNotifier leaderChanges, RemoteGroups remote) : ILocalShards
{
    /// <inheritdoc/>
    public int LeaderOf(uint group) => host.Placement.IsLocal(group) ? host.LeaderOf(group) : remote.LeaderOf(group);

    /// <inheritdoc/>
    public Task LeaderChange(uint group, int known) =>
        host.Placement.IsLocal(group) ? leaderChanges.ChangeFrom(group, known) : remote.FailureOf(known);

    /// <inheritdoc/>
    public void Observe(uint group, int asked, ShardReply? reply)
    {
        if (!host.Placement.IsLocal(group))
        {
            remote.Observe(group, asked, reply);
        }
    }

    /// <inheritdoc/>
    public async Task<ShardReply> WriteAsync(uint group, ReadOnlyMemory<byte> batch) =>
        ShardReplies.From(group, await host.WriteAsync(group, batch).ConfigureAwait(false), host.Space);
}
