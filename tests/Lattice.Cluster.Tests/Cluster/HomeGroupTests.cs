using System.Text;
using Lattice.Client;
using Lattice.Core.Upgrade;
using Lattice.Grains;
using Lattice.Grains.Requests;
using Lattice.Node.Compatibility;
using Microsoft.Extensions.DependencyInjection;
using OperationKind = Lattice.Grains.OperationKind;

namespace Lattice.Cluster.Tests.Cluster;

/// <summary>Requests of clients that know only the shard map of the bootstrap.</summary>
public sealed class HomeGroupTests
{
    private const uint Home = 1;

    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(60);

    [Fact]
    public async Task A_batch_for_several_groups_is_executed_once_although_it_is_repeated_through_another_node()
    {
        await using var cluster = new InProcessCluster();
        await cluster.StartAsync();
        await cluster.WaitUntilLedAsync();
        await using LatticeClient client = await cluster.ConnectAsync();
        byte[][] keys =
        [
            .. Enumerable
                .Range(0, 100)
                .Select(i => Encoding.UTF8.GetBytes($"key-{i}"))
                .Where(key => cluster[1].Host.Catalog.FirstGroupOf(SlotHash.SlotOf(key)) == Home),
        ];
        ShardReply before = await RouterOf(cluster, 1).QueryAsync(Home, new ShardRequest { Payload = QueryBatch.EncodeGets([]) });
        var session = WriteBatch.NewSession(QueryBatch.AppliedIndexOf(before.Payload));
        byte[] first = Create(session, 1, keys[..10]);
        byte[] second = Create(session, 11, keys[10..20]);
        CommandResult[] executed = await WriteAsync(cluster, 1, first);

        await SplitAsync(cluster, client);

        // The first batch was executed by the home group alone, the second one by both groups.
        Assert.Equal(executed.Select(r => r.Revision), (await WriteAsync(cluster, 2, first)).Select(r => r.Revision));
        executed = await WriteAsync(cluster, 1, second);
        Assert.All(executed, result => Assert.Equal(CommandStatus.Done, result.Status));
        Assert.Equal(executed.Select(r => r.Revision), (await WriteAsync(cluster, 2, second)).Select(r => r.Revision));
        Assert.Equal(2, keys[10..20].Select(key => cluster[1].Host.Catalog.GroupOf(SlotHash.SlotOf(key))).Distinct().Count());
    }

    [Fact]
    public async Task Slots_do_not_return_to_their_former_group_while_a_forwarded_write_may_be_repeated()
    {
        await using var cluster = new InProcessCluster(nodes: 1) { Configure = settings => settings with { Shards = 1 } };
        await cluster.StartAsync();
        await cluster.WaitUntilLedAsync();
        await using LatticeClient client = await cluster.ConnectAsync();
        await SplitAsync(cluster, client);
        var merge = new OperationRequest
        {
            Id = Guid.NewGuid(),
            Kind = OperationKind.MergeGroups,
            Group = 2,
            Into = Home,
            Who = "test",
        };
        await Eventually.HoldsAsync(
            () => client.Administration.PlanOperationAsync(merge),
            plan => plan.Refusal is null,
            Timeout,
            "it may merge"
        );

        await WriteAsync(cluster, 1, Create(WriteBatch.NewSession(1), 1, [.. Enumerable.Range(0, 20).Select(BitConverter.GetBytes)]));

        LatticeAdminException refused = await Assert.ThrowsAsync<LatticeAdminException>(() =>
            client.Administration.StartOperationAsync(merge)
        );
        Assert.Contains("executed twice", refused.Message, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Requests_wait_for_a_key_that_an_abandoned_transaction_has_locked()
    {
        await using var cluster = new InProcessCluster(nodes: 1) { Configure = settings => settings with { Shards = 1 } };
        await cluster.StartAsync();
        await Eventually.HoldsAsync(() => cluster[1].Host.Level == FeatureLevels.Newest, Timeout, "the cluster has transactions");
        byte[] key = "key"u8.ToArray();
        var prepare = new Command([], [Operation.Delete(key)]) { Step = new TransactionStep(TransactionPhase.Prepare, 1, []) };

        Assert.Equal(CommandStatus.Done, (await WriteAsync(cluster, 1, WriteBatch.Encode([prepare])))[0].Status);
        Assert.Equal(CommandStatus.Done, (await WriteAsync(cluster, 1, Create(WriteBatch.NewSession(1), 1, [key])))[0].Status);
        Assert.Equal(CommandStatus.Done, (await WriteAsync(cluster, 1, WriteBatch.Encode([prepare])))[0].Status);
        ShardReply read = await RouterOf(cluster, 1)
            .QueryAsync(Home, new ShardRequest { Payload = QueryBatch.EncodeGets([key]), TimeoutMs = 20_000 });

        Assert.Equal("key", QueryBatch.DecodeGets(read.Payload)[0]?.Text);
    }

    /// <summary>Commands that succeed only once.</summary>
    private static byte[] Create(Guid session, ulong sequence, byte[][] keys) =>
        WriteBatch.Encode(
            session,
            sequence,
            [.. keys.Select((key, i) => (sequence + (ulong)i, new Command([Condition.IsAbsent(key)], [Operation.Put(key, key)])))]
        );

    private static async Task<CommandResult[]> WriteAsync(InProcessCluster cluster, int node, byte[] batch)
    {
        // Like a client, repeats the batch if a leader was lost.
        ShardReply reply = await Eventually.HoldsAsync(
            () => RouterOf(cluster, node).WriteAsync(Home, new ShardRequest { Payload = batch, TimeoutMs = 20_000 }).AsTask(),
            answer => answer.Status == ShardStatus.Ok,
            Timeout,
            "the batch is answered"
        );
        return WriteBatch.DecodeResults(reply.Payload);
    }

    private static HomeGroupRouter RouterOf(InProcessCluster cluster, int node) =>
        cluster[node].Services.GetRequiredService<HomeGroupRouter>();

    private static async Task SplitAsync(InProcessCluster cluster, LatticeClient client)
    {
        await Eventually.HoldsAsync(
            () => cluster.Nodes.All(node => cluster[node].Host.Status().Level == FeatureLevels.Newest),
            Timeout,
            "the new cluster uses its newest features"
        );
        var split = new OperationRequest
        {
            Id = Guid.NewGuid(),
            Kind = OperationKind.SplitGroup,
            Group = Home,
            Who = "test",
        };
        Assert.Null((await client.Administration.StartOperationAsync(split)).Refusal);
        await Eventually.HoldsAsync(
            () => cluster.Nodes.All(node => cluster[node].Host.Catalog is { Moved.IsEmpty: false, Moves.IsEmpty: true }),
            Timeout,
            "the group is split"
        );
    }
}
