using System.Security.Cryptography;
using Lattice.Client;
using Lattice.Cluster.Tests.Harness;
using Lattice.Core.Catalog;
using Lattice.Core.Upgrade;
using Lattice.Grains;
using Lattice.Grains.Requests;
using Lattice.Silo.Status;
using Microsoft.Extensions.DependencyInjection;
using OperationKind = Lattice.Grains.OperationKind;

namespace Lattice.Cluster.Tests.Cluster;

/// <summary>Groups with fewer replicas than the cluster has nodes, and the balancer.</summary>
public sealed class PlacementTests
{
    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(90);

    [Fact]
    public async Task Groups_move_by_hand_and_every_node_answers_for_them()
    {
        await using var cluster = new InProcessCluster(nodes: 4) { Configure = c => c with { Shards = 1 } };
        await using LatticeClient client = await StartAsync(cluster);
        await using var writers = new Writers(client, 2);
        await AssertRefusedAsync(client, Request(OperationKind.Rebalance), "--replicas 3");
        await AssertRefusedAsync(client, Request(OperationKind.Rebalance) with { Replicas = 3 }, "3 replicas instead of 4");

        await RunAsync(client, Request(OperationKind.Rebalance) with { Replicas = 3, IsConfirmed = true });
        int[] nodes = [.. (await SettledAsync(client)).Groups[0].Nodes];
        int free = cluster.Nodes.Except(nodes).Single();
        await AssertAnswersWithoutReplicaAsync(cluster[free]);

        OperationRequest move = Request(OperationKind.MoveGroup) with
        {
            Group = 1,
            Node = (await SettledAsync(client)).Groups[0].Leader,
            ToNode = free,
        };
        await AssertRefusedAsync(client, move with { Group = 2 }, "no data group 2");
        await AssertRefusedAsync(client, move with { Node = free }, $"not on node {free}");
        await AssertRefusedAsync(client, move with { ToNode = nodes[1] }, "a node of its own");
        await AssertRefusedAsync(client, move with { ToNode = 9 }, "Node 9 is not a member");
        await RunAsync(client, move);
        await AssertAnswersWithoutReplicaAsync(cluster[move.Node]);

        await RunAsync(client, Request(OperationKind.SplitGroup) with { Group = 1 });
        Assert.Contains(move.Node, (await SettledAsync(client)).Groups[1].Nodes);
        await RunAsync(client, Request(OperationKind.TransferLeadership) with { Node = move.Node });
        await writers.UntilMoreAsync(20);
        await writers.VerifyAsync();
    }

    [Fact]
    public async Task The_groups_of_a_lost_node_get_three_replicas_again_even_while_balancing_is_paused()
    {
        await using var cluster = new InProcessCluster(nodes: 4)
        {
            Configure = c => c with { Replicas = 3, ReplaceAfter = TimeSpan.FromSeconds(3) },
        };
        await using LatticeClient client = await StartAsync(cluster);
        await using var writers = new Writers(client, 2);
        int lost = (await SettledAsync(client)).Groups[0].Leader;
        await RunAsync(client, Request(OperationKind.PauseBalancing));

        await cluster.StopAsync(lost);

        await InProcessCluster.WaitForStatusAsync(
            client,
            status => ClusterView.Of(status).Placement!.Groups.All(g => g.Nodes.SequenceEqual(cluster.Nodes.Except([lost]))),
            "all groups are on the other nodes"
        );
        OperationHistory history = await client.Administration.OperationsAsync();
        Assert.Contains(history.Operations.SelectMany(o => o.Request.Moves ?? []), move => move.Reason == $"node {lost} is lost");
        await AssertRefusedAsync(client, Request(OperationKind.Rebalance), $"Node {lost} is down");
        await RunAsync(client, Request(OperationKind.RemoveNode) with { Node = lost });
        await SettledAsync(client);
        await writers.VerifyAsync();
    }

    [Fact]
    [Full(Part.Scaling)]
    public async Task A_large_group_is_split_automatically_and_frees_the_space_of_the_moved_records()
    {
        await using var cluster = new InProcessCluster(nodes: 1) { Configure = c => c with { Shards = 1, SplitBytes = 16 << 20 } };
        await using LatticeClient client = await StartAsync(cluster);
        await RunAsync(client, Request(OperationKind.PauseBalancing));
        await Task.WhenAll(
            Enumerable.Range(0, 3_000).Select(i => client.PutAsync(BitConverter.GetBytes(i), RandomNumberGenerator.GetBytes(8_000)))
        );
        cluster[1].Host.Administration.CompactLog(0);
        await Eventually.HoldsAsync(() => cluster[1].Host.Placement.UsageOf(1).Bytes > 20 << 20, Timeout, "the group is large");
        Assert.Single(cluster[1].Host.Catalog.Groups);

        await RunAsync(client, Request(OperationKind.ResumeBalancing));

        await Eventually.HoldsAsync(
            () => cluster[1].Host.Placement.UsageOf(1) is { Bytes: < 14 << 20, IsShrinking: false },
            Timeout,
            "it is smaller"
        );
        OperationReport split = Assert.Single((await client.Administration.OperationsAsync()).Operations, o => o.Request.Who == "balancer");
        Assert.EndsWith("split_mb is 16", split.Request.Reason, StringComparison.Ordinal);
    }

    private static async Task AssertAnswersWithoutReplicaAsync(InProcessNode node)
    {
        await Eventually.HoldsAsync(() => node.Host.StatusOf(1) is null, Timeout, "the node has deleted its replica");
        IShardGrain shard = node.Services.GetRequiredService<IGrainFactory>().GetGrain<IShardGrain>(1);
        byte[] key = Guid.NewGuid().ToByteArray();
        var query = new ShardRequest { Payload = SystemRecordBatch.Read(key), TimeoutMs = 20_000 };
        ShardReply before = await shard.Query(query);
        Assert.Equal(ShardStatus.Ok, before.Status);

        byte[] write = WriteBatch.Encode([SystemRecordBatch.Change(key, [7])]);
        ShardReply written = await shard.Write(new ShardRequest { Payload = write, TimeoutMs = 20_000 });
        ShardReply read = await shard.Query(query);
        Assert.Equal((ShardStatus.Ok, ShardStatus.Ok), (written.Status, read.Status));
        Assert.Equal([7], SystemRecordBatch.DecodeRead(read.Payload).Value.ToArray());
    }

    private static async Task<LatticeClient> StartAsync(InProcessCluster cluster)
    {
        await cluster.StartAsync();
        LatticeClient client = await cluster.ConnectAsync();
        await InProcessCluster.WaitForStatusAsync(
            client,
            status => ClusterView.Of(status).Health == ClusterHealth.Healthy && status.Nodes.All(n => n.Level == FeatureLevels.Newest),
            "the cluster is healthy"
        );
        return client;
    }

    private static async Task<PlacementReport> SettledAsync(LatticeClient client)
    {
        static bool IsSettled(ClusterView view) =>
            view.Health == ClusterHealth.Healthy && view.Placement!.Groups.All(g => g is { Nodes.Count: 3, MovesTo: [], Leader: > 0 });
        ClusterStatus status = await InProcessCluster.WaitForStatusAsync(
            client,
            s => IsSettled(ClusterView.Of(s)),
            "all groups have three replicas"
        );
        return ClusterView.Of(status).Placement!;
    }

    private static OperationRequest Request(OperationKind kind) =>
        new()
        {
            Id = Guid.NewGuid(),
            Kind = kind,
            Who = "test",
        };

    private static async Task AssertRefusedAsync(LatticeClient client, OperationRequest request, string why) =>
        Assert.Contains(
            why,
            (await Assert.ThrowsAsync<LatticeAdminException>(() => client.Administration.StartOperationAsync(request))).Message,
            StringComparison.Ordinal
        );

    private static async Task RunAsync(LatticeClient client, OperationRequest request)
    {
        Assert.Null((await client.Administration.StartOperationAsync(request)).Refusal);
        OperationReport? report = await Eventually.HoldsAsync(
            () => client.Administration.FindOperationAsync(request.Id),
            found => found?.HasEnded == true,
            Timeout,
            $"{request.Kind} ends"
        );
        Assert.Null(report!.Failure);
    }
}
