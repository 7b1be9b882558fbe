using System.Diagnostics;
using System.Globalization;
using Lattice.Client;
using Lattice.Cluster.Tests.Harness;
using Lattice.Core.Upgrade;
using Lattice.Grains;
using Lattice.Grains.Requests;
using Lattice.Node.Routing;
using Lattice.Protocol.Requests;
using Lattice.Protocol.Streams;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Time.Testing;
using Xunit.Abstractions;
using OperationKind = Lattice.Grains.OperationKind;

namespace Lattice.Cluster.Tests.Cluster;

/// <summary>Groups that are split and merged while clients read and write.</summary>
public sealed class SlotMoveTests(ITestOutputHelper output)
{
    private const int Counters = 8;

    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(60);
    private static readonly string[] Keys = [.. Enumerable.Range(0, 500).Select(i => $"key-{i:000}")];

    private volatile bool _isOver;

    [Fact]
    public async Task A_group_is_split_and_merged_while_clients_write_and_scan()
    {
        await using var cluster = new InProcessCluster();
        await cluster.StartAsync();
        await cluster.WaitUntilLedAsync();
        await using LatticeClient client = await cluster.ConnectAsync();
        await SplitAndMergeAsync(cluster, client);
    }

    [Fact]
    public async Task A_node_without_clients_moves_slots_of_the_groups_that_it_leads()
    {
        await using var cluster = new InProcessCluster();
        await cluster.StartAsync();
        await cluster.WaitUntilLedAsync();
        int leader = await cluster.LeaderOfAsync(1);
        using GreetingLink link = GreetingLink.ToOneNode(cluster.Settings((leader % 3) + 1).Self.Gateway);
        await using LatticeClient client = await LatticeClient.ConnectAsync(
            new LatticeClientOptions { ClusterName = "test", Gateways = { link.Address } }
        );
        await WaitForNewestFeaturesAsync(cluster);

        await RunAsync(client, OperationKind.SplitGroup, group: 1);
    }

    [Fact]
    public async Task A_split_ends_the_wait_for_another_map_and_other_changes_of_the_catalog_do_not()
    {
        await using var cluster = new InProcessCluster(nodes: 1) { Configure = c => c with { Shards = 1 } };
        await cluster.StartAsync();
        await cluster.WaitUntilLedAsync();
        await WaitForNewestFeaturesAsync(cluster);
        await using LatticeClient client = await cluster.ConnectAsync();
        var topology = ActivatorUtilities.CreateInstance<TopologySource>(cluster[1].Services, new FakeTimeProvider());
        Task wait = topology.WaitForOtherMapAsync(ShardMapHash.Of(topology.With(cluster[1].Host.Catalog.Map)), Timeout);

        await RunAsync(client, OperationKind.PauseBalancing, group: 0);
        Assert.False(wait.IsCompleted);

        await RunAsync(client, OperationKind.SplitGroup, group: 1);
        await wait.WaitAsync(Timeout);
    }

    [Fact]
    public async Task A_cancelled_split_leaves_the_slots_in_their_group_and_can_be_repeated()
    {
        await using var cluster = new InProcessCluster(nodes: 1) { Configure = c => c with { Shards = 1 } };
        await cluster.StartAsync();
        await cluster.WaitUntilLedAsync();
        await WaitForNewestFeaturesAsync(cluster);
        await using LatticeClient client = await cluster.ConnectAsync();
        await Task.WhenAll(Keys.Select(key => client.PutAsync(key, "0")));

        // Like a backup, the barrier holds the end of the move back.
        await WriteBarrierAsync(Operation.Put(SystemKeys.Barrier, "test"u8.ToArray(), TimeSpan.FromMinutes(5)));
        var split = new OperationRequest
        {
            Id = Guid.NewGuid(),
            Kind = OperationKind.SplitGroup,
            Group = 1,
            Who = "test",
        };
        await client.Administration.StartOperationAsync(split);
        await Eventually.HoldsAsync(() => cluster[1].Host.StatusOf(2)?.Slots?.Move is { Digest: var d } && d != 0, Timeout, "a copy");
        await client.Administration.CancelOperationAsync(split.Id, "test");
        OperationReport? ended = await Eventually.HoldsAsync(
            () => client.Administration.FindOperationAsync(split.Id),
            report => report!.HasEnded,
            Timeout,
            "the split has ended"
        );

        Assert.Contains("The slots stay in group 1", ended!.Failure, StringComparison.Ordinal);
        Assert.Null(cluster[1].Host.Catalog.NextMove);
        Assert.Equal(0, cluster[1].Host.Catalog.CountSlots()[2]);
        await WriteBarrierAsync(Operation.Delete(SystemKeys.Barrier));
        await RunAsync(client, OperationKind.SplitGroup, group: 1);
        Assert.Equal(Keys, await AllKeysAsync(client));

        async Task WriteBarrierAsync(Operation operation)
        {
            var request = new ShardRequest
            {
                Payload = WriteBatch.Encode([new Command([], [operation]) { Step = TransactionStep.Execute }]),
                TimeoutMs = 30_000,
            };
            ShardReply reply = await cluster[1].Services.GetRequiredService<ShardRouter>().WriteOwnAsync(1, request);
            Assert.Equal(CommandStatus.Done, WriteBatch.DecodeResults(reply.Payload)[0].Status);
        }
    }

    /// <param name="cluster">The cluster.</param>
    /// <param name="client">Writes and scans.</param>
    private async Task SplitAndMergeAsync(InProcessCluster cluster, LatticeClient client)
    {
        await Task.WhenAll(Keys.Select(key => client.PutAsync(key, "0")));
        Task<int>[] counts = [.. Keys.Take(Counters).Select(key => CountAsync(client, key))];
        Task scans = ScanAsync(client);
        int groups = cluster[1].Host.Catalog.Groups.Length;
        await WaitForNewestFeaturesAsync(cluster);

        await RunAsync(client, OperationKind.SplitGroup, group: 1);
        int after = cluster[1].Host.Catalog.Groups.Length;
        await ChangeLeadersAsync(cluster);
        await RunAsync(client, OperationKind.MergeGroups, group: 2, into: 1);

        _isOver = true;
        int[] counted = await Task.WhenAll(counts);
        await scans;
        Assert.Equal(groups + 1, after);
        for (int i = 0; i < Counters; i++)
        {
            Assert.Equal(counted[i], await ReadAsync(client, Keys[i]));
        }

        await using LatticeClient later = await cluster.ConnectAsync(2);
        Assert.Equal(Keys, await AllKeysAsync(later));
    }

    /// <summary>Makes clients repeat writes whose outcome is unknown.</summary>
    private static async Task ChangeLeadersAsync(InProcessCluster cluster)
    {
        for (uint group = 1; group <= cluster[1].Host.Catalog.Groups.Length; group++)
        {
            await cluster.ChangeLeaderAsync(group);
        }
    }

    private static Task WaitForNewestFeaturesAsync(InProcessCluster cluster) =>
        Eventually.HoldsAsync(
            () => cluster.Nodes.All(node => cluster[node].Host.Status().Level == FeatureLevels.Newest),
            Timeout,
            "the new cluster uses its newest features"
        );

    private static async Task RunAsync(LatticeClient client, OperationKind kind, uint group, uint into = 0)
    {
        var request = new OperationRequest
        {
            Id = Guid.NewGuid(),
            Kind = kind,
            Group = group,
            Into = into,
            Who = "test",
        };
        OperationReport started = await client.Administration.StartOperationAsync(request);
        Assert.Null(started.Refusal);
        OperationReport? ended = await Eventually.HoldsAsync(
            () => client.Administration.FindOperationAsync(request.Id),
            report => report!.HasEnded,
            Timeout,
            $"{kind} has ended"
        );
        Assert.Equal((OperationState.Done, null), (ended!.State, ended.Failure));
    }

    /// <summary>Increments a counter by compare-and-set, as fast as the cluster answers.</summary>
    private async Task<int> CountAsync(LatticeClient client, string key)
    {
        int count = 0;
        TimeSpan longest = TimeSpan.Zero;
        ulong revision = (await client.GetAsync(key))!.Revision;
        while (!_isOver)
        {
            long began = Stopwatch.GetTimestamp();
            CompareAndSetResult result = await client.CompareAndSetAsync(key, Expected.Revision(revision), Text(count + 1));
            Assert.True(
                result.Succeeded,
                $"Only this client changes {key}, but its revision {revision} became {result.Present?.Revision}."
            );
            (count, revision) = (count + 1, result.Revision);
            longest = TimeSpan.FromTicks(Math.Max(longest.Ticks, Stopwatch.GetElapsedTime(began).Ticks));
        }

        output.WriteLine($"{key}: {count} increments, the longest took {longest.TotalMilliseconds:0} ms");
        return count;
    }

    private async Task ScanAsync(LatticeClient client)
    {
        while (!_isOver)
        {
            Assert.Equal(Keys, await AllKeysAsync(client));
        }
    }

    private static async Task<List<string>> AllKeysAsync(LatticeClient client)
    {
        var keys = new List<string>();
        await foreach (ScannedRecord record in client.ScanPrefixAsync("key-"))
        {
            keys.Add(System.Text.Encoding.UTF8.GetString(record.Key.Span));
        }

        return keys;
    }

    private static async Task<int> ReadAsync(LatticeClient client, string key) =>
        int.Parse((await client.GetAsync(key))!.Text, CultureInfo.InvariantCulture);

    private static string Text(int number) => number.ToString(CultureInfo.InvariantCulture);
}
