using System.Diagnostics;
using Lattice.Client;
using Lattice.Cluster.Tests.Harness;
using Lattice.Core.Disk;
using Lattice.Core.Hosting;
using Lattice.Core.Replication;
using Lattice.Core.Startup;
using Lattice.Embedded.Requests;
using Lattice.Grains;
using Lattice.Grains.Requests;
using Lattice.Node.Routing;
using Microsoft.Extensions.DependencyInjection;

namespace Lattice.Cluster.Tests.Cluster;

public sealed class ClusterTests
{
    [Theory]
    [InlineData("read-index")]
    [InlineData("lease")]
    public async Task A_write_through_one_node_is_visible_through_every_other(string readMode)
    {
        await using var cluster = new InProcessCluster { ReadMode = readMode };
        await cluster.StartAsync();
        await using LatticeClient writer = await cluster.ConnectAsync(1);
        for (int i = 0; i < 50; i++)
        {
            await writer.PutAsync($"key-{i}", $"value-{i}");
        }

        foreach (int node in cluster.Nodes)
        {
            await using LatticeClient reader = await cluster.ConnectAsync(node);
            for (int i = 0; i < 50; i++)
            {
                Assert.Equal($"value-{i}", (await reader.GetAsync($"key-{i}"))!.Text);
            }
        }
    }

    [Fact]
    public async Task A_cluster_of_one_node_serves()
    {
        await using var cluster = new InProcessCluster(nodes: 1);
        await cluster.StartAsync();
        await using LatticeClient client = await cluster.ConnectAsync();

        await client.PutAsync("key", "value");

        Assert.Equal("value", (await client.GetAsync("key"))!.Text);
    }

    [Fact]
    public async Task A_record_that_never_expires_is_readable_and_so_are_others()
    {
        await using var cluster = new InProcessCluster(nodes: 1);
        await cluster.StartAsync();
        await cluster.WaitUntilLedAsync();
        await using LatticeClient client = await cluster.ConnectAsync();
        await client.PutAsync("never", "1", TimeSpan.MaxValue);

        // Clients of other versions may send any time to live.
        ShardRouter router = cluster[1].Services.GetRequiredService<ShardRouter>();
        byte[] batch = new WriteBatchBuilder().Command().Put("neither"u8, "2"u8, ulong.MaxValue).Build();
        await Task.WhenAll(
            router.WriteAsync(1, new ShardRequest { Payload = batch }).AsTask(),
            router.WriteAsync(2, new ShardRequest { Payload = batch }).AsTask()
        );

        for (int i = 0; i < 100; i++)
        {
            await client.PutAsync($"key-{i}", "value");
        }

        LatticeRecord?[] records = await Task.WhenAll(
            Enumerable
                .Range(0, 100)
                .Select(i => client.GetAsync($"key-{i}"))
                .Append(client.GetAsync("never"))
                .Append(client.GetAsync("neither"))
        );
        Assert.All(records, record => Assert.Null(record!.ExpiresAt));
        Assert.True(await client.DeleteAsync("neither"));
    }

    [Fact]
    public async Task A_client_with_one_configured_node_survives_the_loss_of_that_node()
    {
        await using var cluster = new InProcessCluster();
        await cluster.StartAsync();
        await cluster.WaitUntilLedAsync();
        await using LatticeClient client = await cluster.ConnectAsync(1);
        await client.PutAsync("key", "value");
        await Eventually.HoldsAsync(
            () => cluster.Nodes.All(node => cluster[node].Services.GetRequiredService<RequestReceiver>().Open == 1),
            TimeSpan.FromSeconds(30),
            "the client is connected to all members"
        );

        await cluster.StopAsync(1);

        Assert.Equal("value", (await client.GetAsync("key"))!.Text);
        await client.PutAsync("key", "another");
    }

    /// <summary>Replies to reads must not block the leader's thread, or it would miss heartbeats and lose its leadership.</summary>
    [Fact]
    public async Task Writes_continue_while_a_leader_answers_many_reads()
    {
        await using var cluster = new InProcessCluster(nodes: 1);
        await cluster.StartAsync();
        await cluster.WaitUntilLedAsync();
        ReplicaHost leader = cluster[1].Host;
        uint group = leader.Catalog.GroupOf(SlotHash.SlotOf("key"u8))!.Value;
        byte[] batch = QueryBatch.EncodeGets([.. Enumerable.Repeat<ReadOnlyMemory<byte>>("key"u8.ToArray(), 500_000)]);
        byte[] write = new WriteBatchBuilder().Command().Put("key"u8, "value"u8).Build();
        Task<Outcome>[] answers = [.. Enumerable.Range(0, 8).Select(_ => leader.QueryAsync(group, batch, linearizable: false))];
        int written = 0;
        for (; !Array.TrueForAll(answers, a => a.IsCompleted); written++)
        {
            Assert.Equal(OutcomeKind.Done, (await leader.WriteAsync(group, write)).Kind);
        }

        Assert.All(await Task.WhenAll(answers), answer => Assert.Equal(OutcomeKind.Done, answer.Kind));

        // If the reads were answered first, the first write would be acknowledged after all of them.
        Assert.True(written > 1, $"{written} writes were acknowledged meanwhile.");
    }

    [Fact]
    public async Task A_leader_that_shuts_down_transfers_its_leadership_and_no_write_is_lost()
    {
        await using var cluster = new InProcessCluster();
        await cluster.StartAsync();
        await cluster.WaitUntilLedAsync();
        int leader = await cluster.LeaderOfAsync(1);
        await using LatticeClient client = await cluster.ConnectAsync([.. cluster.Nodes.Where(n => n != leader)]);
        await using var load = new Writers(client, 8);
        await load.UntilMoreAsync(200);

        long began = Stopwatch.GetTimestamp();
        await cluster.StopAsync(leader);
        TimeSpan took = Stopwatch.GetElapsedTime(began);
        await load.UntilMoreAsync(200);
        await cluster.StartAsync(leader);
        await load.UntilMoreAsync(200);

        await load.VerifyAsync();
        Assert.True(took < TimeSpan.FromSeconds(5), $"The node took {took.TotalSeconds:0.0} s to stop.");
    }

    [Fact]
    public async Task A_call_to_a_stopped_replica_fails_at_once()
    {
        await using var cluster = new InProcessCluster(nodes: 1);
        await cluster.StartAsync();
        await cluster.WaitUntilLedAsync();
        ReplicaHost host = cluster[1].Host;
        await host.StopAsync();

        Outcome[] outcomes = await Task.WhenAll(
                host.WriteAsync(1, new byte[1]),
                host.QueryAsync(1, new byte[1], linearizable: true),
                host.QueryAsync(1, new byte[1], linearizable: false)
            )
            .WaitAsync(TimeSpan.FromSeconds(10));

        Assert.All(outcomes, outcome => Assert.Equal(OutcomeKind.ShuttingDown, outcome.Kind));
    }

    [Fact]
    public async Task All_data_is_there_when_two_of_three_stopped_nodes_restart()
    {
        await using var cluster = new InProcessCluster();
        await cluster.StartAsync();
        Dictionary<string, string> written;
        await using (LatticeClient client = await cluster.ConnectAsync())
        {
            await using var load = new Writers(client, 8);
            await load.UntilMoreAsync(300);
            written = await load.VerifyAsync();
        }

        await Task.WhenAll(cluster.Nodes.Select(cluster.StopAsync));
        long began = Stopwatch.GetTimestamp();
        await cluster.StartAsync(1, 2);
        await using LatticeClient reader = await cluster.ConnectAsync(1, 2);
        foreach ((string key, string value) in written)
        {
            Assert.Equal(value, (await reader.GetAsync(key))!.Text);
        }

        Assert.True(
            Stopwatch.GetElapsedTime(began) < TimeSpan.FromSeconds(30),
            "Two of three nodes have to serve without waiting for the third."
        );
    }

    [Fact]
    public async Task A_returning_node_catches_up_with_small_writes_that_had_large_results()
    {
        await using var cluster = new InProcessCluster();
        await cluster.StartAsync();
        await using LatticeClient client = await cluster.ConnectAsync(1, 2);
        await client.PutAsync("large", new string('l', 1_000_000));
        await cluster.StopAsync(3);
        for (int i = 0; i < 100; i++)
        {
            CompareAndSetResult result = await client.CompareAndSetAsync("large", Expected.Absent, "another");
            Assert.Equal((false, 1_000_000), (result.Succeeded, result.Present!.Value.Length));
        }

        await cluster.StartAsync(3);

        await InProcessCluster.WaitForStatusAsync(
            client,
            s =>
                s.Nodes.All(n => n.Reachable && n.Groups.Count == 3)
                && s.Nodes.SelectMany(n => n.Groups).GroupBy(g => g.Group).All(g => g.Select(r => r.Applied).Distinct().Count() == 1),
            "all replicas have applied the same"
        );
    }

    [Fact]
    public async Task Status_shows_every_node_and_which_cannot_be_reached()
    {
        await using var cluster = new InProcessCluster();
        await cluster.StartAsync();
        await cluster.WaitUntilLedAsync();
        await using LatticeClient client = await cluster.ConnectAsync(1, 2);

        ClusterStatus all = await InProcessCluster.WaitForStatusAsync(
            client,
            s => s.Nodes.All(n => n.Reachable && n.Groups.Count == 3),
            "every node answers with its groups"
        );
        Assert.Equal([1, 2, 3], all.Nodes.Select(n => n.Node));
        Assert.All(all.Nodes, node =>
        {
            Assert.Equal([1, 2, 3], node.Groups[0].Voters);
            Assert.True(node.DataBytes > 0 && node.FreeBytes > 0 && node.UptimeSeconds > 0 && node.SyncOnWrite);
        });
        await InProcessCluster.WaitForStatusAsync(
            client,
            s => s.Nodes.All(n => n.Peers.All(p => p is { Alive: true, RoundTripUs: > 0 })),
            "round trips are measured"
        );

        await cluster.StopAsync(3);
        await InProcessCluster.WaitForStatusAsync(
            client,
            s => s.Nodes.Select(n => (n.Node, n.Reachable)).SequenceEqual([(1, true), (2, true), (3, false)]),
            "only the stopped node cannot be reached"
        );
    }

    [Fact]
    public async Task Reads_writes_and_node_starts_work_after_the_membership_file_is_deleted()
    {
        await using var cluster = new InProcessCluster(database: InProcessCluster.Sqlite);
        await cluster.StartAsync();
        await cluster.WaitUntilLedAsync();
        await using LatticeClient client = await cluster.ConnectAsync();
        await using var load = new Writers(client, 8);
        await load.UntilMoreAsync(100);

        await cluster.StopAsync(3);
        foreach (string file in Directory.GetFiles(Path.GetDirectoryName(cluster.MembershipFile)!))
        {
            File.Delete(file);
        }

        await load.UntilMoreAsync(300);
        await cluster.StartAsync(3);
        await cluster.WaitUntilLedAsync();
        await load.UntilMoreAsync(100);

        await load.VerifyAsync();
        await using LatticeClient through3 = await cluster.ConnectAsync(3);
        ClusterStatus status = await InProcessCluster.WaitForStatusAsync(
            through3,
            s => s.Nodes.All(n => n.Reachable),
            "the node that started sees all others"
        );
        Assert.Equal(3, status.Nodes.Count);
    }

    [Fact]
    public async Task Two_nodes_cannot_use_one_data_directory()
    {
        await using var cluster = new InProcessCluster();
        await cluster.StartAsync(1);

        DataDirectoryInUseException refused = await Assert.ThrowsAsync<DataDirectoryInUseException>(() => cluster.StartAsync(1));

        Assert.Contains(cluster.DataOf(1), refused.Message, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_data_directory_of_another_node_or_cluster_is_refused_and_unchanged()
    {
        await using var cluster = new InProcessCluster();
        await cluster.StartAsync();
        await cluster.WaitUntilLedAsync();
        await cluster.StopAsync(3);
        string[] before = DescribeFiles(cluster.DataOf(3));

        NodeStartException otherNode = await Assert.ThrowsAsync<NodeStartException>(() =>
            InProcessNode.StartAsync(cluster.Settings(2) with { Storage = cluster.Settings(3).Storage })
        );
        NodeStartException otherCluster = await Assert.ThrowsAsync<NodeStartException>(() =>
            InProcessNode.StartAsync(cluster.Settings(3) with { Cluster = cluster.Settings(3).Cluster with { Name = "another" } })
        );

        Assert.Contains("belongs to node 3", otherNode.Message, StringComparison.Ordinal);
        Assert.Contains("belongs to the cluster 'test'", otherCluster.Message, StringComparison.Ordinal);
        Assert.Equal(before, DescribeFiles(cluster.DataOf(3)));
    }

    /// <summary>Sizes and times of the files with a node's state.</summary>
    private static string[] DescribeFiles(string directory) =>
        [
            .. new DirectoryInfo(directory)
                .EnumerateFiles("*", SearchOption.AllDirectories)
                .Where(f => f.Extension == ".wal" || f.Name == "identity")
                .Select(f => $"{f.FullName} {f.Length} {f.LastWriteTimeUtc:O}")
                .Order(StringComparer.Ordinal),
        ];
}
