using Lattice.Core.Catalog;
using Lattice.Grains;
using Lattice.Node.Routing;
using Lattice.Protocol.Threading;
using Microsoft.Extensions.DependencyInjection;

namespace Lattice.Cluster.Tests.Cluster;

public sealed class SystemRecordStoreTests
{
    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(30);

    [Fact]
    public async Task An_abandoned_write_that_arrives_late_does_not_bring_a_deleted_record_back()
    {
        await using var cluster = new InProcessCluster(nodes: 1);
        await cluster.StartAsync();
        GroupRoutes routes = cluster[1].Services.GetRequiredService<GroupRoutes>();
        var delaying = new FirstWriteDelayed(routes);
        var store = new SystemRecordStore(cluster[1].Host, new LeaderRouter(1, delaying), TimeProvider.System);
        SystemWrite created = await store.WriteAsync("note", 0, [1], Timeout);
        SystemWrite deleted = await store.WriteAsync("note", created.Record.Revision, null, Timeout);
        Assert.Equal([SystemWriteOutcome.Done, SystemWriteOutcome.Done], [created.Outcome, deleted.Outcome]);

        ShardReply late = await routes.WriteAsync(SystemCatalog.Group, delaying.Delayed);

        Assert.Equal(ShardStatus.Ok, late.Status);
        Assert.Equal(0UL, (await store.ReadAsync("note", Timeout))!.Revision);
    }

    /// <summary>Keeps the first write, and reports that its outcome is unknown.</summary>
    private sealed class FirstWriteDelayed(IGroupRoutes routes) : IGroupRoutes
    {
        public ReadOnlyMemory<byte> Delayed { get; private set; }

        public int LeaderOf(uint group) => routes.LeaderOf(group);

        public Task LeaderChange(uint group, int known) => routes.LeaderChange(group, known);

        public ValueTask<ShardReply>? Forward(int to, uint group, ReadOnlyMemory<byte> batch) => routes.Forward(to, group, batch);

        public Task<ShardReply?> QueryAsync(int leader, uint group, ReadOnlyMemory<byte> batch, bool isLinearizable, RetryTimer retry) =>
            routes.QueryAsync(leader, group, batch, isLinearizable, retry);

        public Task<ShardReply> WriteAsync(uint group, ReadOnlyMemory<byte> batch)
        {
            if (!Delayed.IsEmpty)
            {
                return routes.WriteAsync(group, batch);
            }

            Delayed = batch;
            return Task.FromResult(ShardReplies.Unknown(group, leader: 1));
        }
    }
}
