using System.Text;
using Lattice.Client;
using Lattice.Cluster.Tests.Harness;
using Lattice.Grains;
using Lattice.Grains.Requests;
using Microsoft.Extensions.DependencyInjection;
using OperationKind = Lattice.Grains.OperationKind;

namespace Lattice.Cluster.Tests.Cluster;

/// <summary>An application reads and writes through shard grains, with typed methods and with encoded batches.</summary>
public sealed class ShardGrainTests(SharedNode shared) : IClassFixture<SharedNode>
{
    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(60);

    private IGrainFactory Grains => GrainsOf(shared.Cluster, 1);

    [Fact]
    public async Task Typed_methods_read_write_compare_and_delete()
    {
        IShardGrain shard = await Grains.GetShardAsync("typed/a");

        Assert.True(await shard.CompareAndSetAsync("typed/a", expected: null, Bytes("1"), TimeSpan.FromHours(1)));
        LatticeRecord first = (await shard.GetAsync("typed/a"))!;
        ulong revision = await shard.PutAsync("typed/a", Bytes("2"));

        Assert.Equal(("1", true), (first.Text, first.ExpiresAt is not null));
        Assert.False(await shard.CompareAndSetAsync("typed/a", first, Bytes("3")));
        Assert.True(await shard.GetAsync("typed/a") is { Text: "2", ExpiresAt: null } second && second.Revision == revision);
        Assert.Equal((true, false), (await shard.DeleteAsync("typed/a"), await shard.DeleteAsync("typed/a")));
        ShardException refused = await Assert.ThrowsAsync<ShardException>(() => shard.PutAsync(new string('k', 9_000), default));
        Assert.Contains("max_key_bytes", refused.Message, StringComparison.Ordinal);
    }

    [Fact]
    public async Task The_commands_of_a_batch_run_in_order_and_a_refused_one_leaves_the_others()
    {
        byte[] key = Bytes("batch/a");
        Command[] commands =
        [
            new([], [Operation.Put(key, Bytes("text"))]),
            new([], [Operation.Increment(key)]),
            new([Condition.IsAbsent(key)], [Operation.Delete(key)]),
            new([], [Operation.Get(key)]),
        ];

        ShardReply reply = await Grains.GetGrain<IShardGrain>(1).Write(new ShardRequest { Payload = WriteBatch.Encode(commands) });

        CommandResult[] results = WriteBatch.DecodeResults(reply.Payload);
        Assert.Equal(RefusalReason.NotACounter, results[1].Reason);
        Assert.Equal((CommandStatus.ConditionFailed, false), (results[2].Status, results[2].Held[0]));
        Assert.Equal(("text", results[0].Revision), (results[3].Records[0]!.Text, results[3].Records[0]!.Revision));
    }

    [Fact]
    public async Task A_batch_with_a_session_is_refused_because_its_repetition_would_be_executed_again()
    {
        byte[] batch = WriteBatch.Encode(WriteBatch.NewSession(1), 1, [(1, new Command([], [Operation.Increment(Bytes("session/a"))]))]);
        IShardGrain shard = Grains.GetGrain<IShardGrain>(1);

        Assert.Equal(ShardStatus.Malformed, (await shard.Write(new ShardRequest { Payload = batch })).Status);
        Assert.Null(await shard.GetAsync("session/a"));
    }

    [Fact]
    public async Task Each_write_counts_once_and_scans_stay_whole_through_a_split_and_the_loss_of_a_leader()
    {
        await using var cluster = new InProcessCluster();
        await cluster.StartAsync();
        await cluster.WaitUntilLedAsync();
        int leader = await cluster.LeaderOfAsync(1);
        IGrainFactory grains = GrainsOf(cluster, (leader % 3) + 1);
        IShardGrain shard = grains.GetGrain<IShardGrain>(1);
        string[] keys = [.. Enumerable.Range(0, 1200).Select(i => $"key/{i:0000}")];
        await Task.WhenAll(keys.Select(key => shard.PutAsync(key, Bytes("0"))));
        using var ended = new CancellationTokenSource();
        Task<int[]> counting = Task.WhenAll(keys[..8].Select(CountAsync));

        await SplitAsync(cluster);
        await cluster.StopAsync(leader);
        await ended.CancelAsync();

        Assert.Equal((await counting).Select(count => $"{count}"), await Task.WhenAll(keys[..8].Select(ReadAsync)));
        Assert.Equal(keys, await shard.ScanPrefixAsync("key/").Select(found => found.KeyText).ToArrayAsync());
        Assert.Equal(keys, (await ScanEachGroupOfTheTopologyAsync(grains)).Order(StringComparer.Ordinal));

        async Task<int> CountAsync(string key)
        {
            int count = 0;
            for (; !ended.IsCancellationRequested; count++)
            {
                await shard.ExecuteAsync(new Command([], [Operation.Increment(Bytes(key))]));
            }

            return count;
        }

        async Task<string> ReadAsync(string key) => (await (await grains.GetShardAsync(key)).GetAsync(key))!.Text;
    }

    private static byte[] Bytes(string text) => Encoding.UTF8.GetBytes(text);

    private static IGrainFactory GrainsOf(InProcessCluster cluster, int node) => cluster[node].Services.GetRequiredService<IGrainFactory>();

    private static async Task<List<string>> ScanEachGroupOfTheTopologyAsync(IGrainFactory grains)
    {
        var keys = new List<string>();
        foreach (uint group in (await grains.GetGrain<INodeGrain>(0).Topology()).Slots.Select(run => run.Group).Distinct())
        {
            for (ReadOnlyMemory<byte> from = Bytes("key/"); !from.IsEmpty; )
            {
                byte[] scan = QueryBatch.EncodeScan(new ScanPage(from, default, Limit: 100, KeysOnly: true));
                ShardReply reply = await grains.GetGrain<IShardGrain>(group).Query(new ShardRequest { Payload = scan, TimeoutMs = 25_000 });
                Assert.True(reply.Status == ShardStatus.Ok, $"{reply.Status}: {reply.Message}");
                ScanResult page = QueryBatch.DecodeScan(reply.Payload);
                keys.AddRange(page.Records.Select(found => found.KeyText));
                from = page.Next;
            }
        }

        return keys;
    }

    private static async Task SplitAsync(InProcessCluster cluster)
    {
        await using LatticeClient client = await cluster.ConnectAsync();
        var split = new OperationRequest
        {
            Id = Guid.NewGuid(),
            Kind = OperationKind.SplitGroup,
            Group = 1,
            Who = "test",
        };
        await client.Administration.StartOperationAsync(split);
        await Eventually.HoldsAsync(
            () => cluster.Nodes.All(node => cluster[node].Host.Catalog is { Moved.IsEmpty: false, Moves.IsEmpty: true }),
            Timeout,
            "the group is split"
        );
    }
}
