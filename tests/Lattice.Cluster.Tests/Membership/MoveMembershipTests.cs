using Lattice.Client;
using Lattice.Cluster.Tests.Harness;
using Lattice.Core.Upgrade;
using Lattice.Embedded.Membership;
using Lattice.Grains;
using Lattice.Node.Hosting;
using Lattice.Silo.Configuration;
using Lattice.Silo.Membership;
using Microsoft.Extensions.DependencyInjection;

namespace Lattice.Cluster.Tests.Membership;

/// <summary>A running cluster stops using its membership database and returns to it.</summary>
public sealed class MoveMembershipTests
{
    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(60);

    [Fact]
    public Task A_cluster_moves_away_from_SQLite_and_back_under_load() => MoveAndReturnAsync(InProcessCluster.Sqlite);

    [Fact]
    [Full(Part.Membership)]
    public async Task A_cluster_moves_away_from_PostgreSQL_and_back_under_load()
    {
        using var server = new PrivatePostgreSql();
        await MoveAndReturnAsync(new MembershipSettings(MembershipProvider.PostgreSql, server.NewDatabase()));
    }

    [Fact]
    [Full(Part.Membership)]
    public async Task After_a_move_nodes_can_be_restarted_one_by_one_without_the_database()
    {
        await using var cluster = new InProcessCluster(database: InProcessCluster.Sqlite);
        await cluster.StartAsync();
        await UntilReadyAsync(cluster);
        Guid before;
        await using (LatticeClient client = await cluster.ConnectAsync())
        {
            before = await RunAsync(client, OperationKind.Snapshot, node: 1);
            await RunAsync(client, OperationKind.MoveMembership);
        }

        cluster.KeepMembershipIn(null);
        foreach (int node in cluster.Nodes)
        {
            await cluster.StopAsync(node);
            await cluster.StartAsync(node);
            await UntilAllKnowAsync(cluster);
        }

        Directory.Delete(Path.GetDirectoryName(cluster.MembershipFile)!, recursive: true);
        await Task.WhenAll(cluster.Nodes.Select(cluster.StopAsync));
        await cluster.StartAsync();
        await UntilAllKnowAsync(cluster);
        await using LatticeClient later = await cluster.ConnectAsync();
        Assert.Equal(OperationState.Done, (await later.Administration.FindOperationAsync(before))?.State);
        Assert.Contains(
            "names no database",
            (await later.Administration.PlanOperationAsync(Request(OperationKind.ReturnMembership))).Refusal!,
            StringComparison.Ordinal
        );
    }

    [Fact]
    public async Task An_interrupted_move_is_completed_by_any_node()
    {
        await using var cluster = new InProcessCluster(nodes: 2, InProcessCluster.Sqlite);
        await cluster.StartAsync();
        await UntilReadyAsync(cluster);
        await cluster[1].Services.GetRequiredService<MembershipRestorer>().LeaveAsync(default);
        await UntilInUseAsync(cluster, isInUse: false);

        await cluster[1].Services.GetRequiredService<ReplicatedMembershipTable>().LeaveAsync(default);
        await UntilInUseAsync(cluster, isInUse: true);
        await UntilAllKnowAsync(cluster);
    }

    private static async Task MoveAndReturnAsync(MembershipSettings database)
    {
        await using var cluster = new InProcessCluster(database: database);
        await cluster.StartAsync();
        await UntilReadyAsync(cluster);
        await using LatticeClient client = await cluster.ConnectAsync();
        await using var load = new Writers(client, 4);
        Guid before = await RunAsync(client, OperationKind.Snapshot, node: 1);
        foreach (OperationKind kind in new[] { OperationKind.MoveMembership, OperationKind.ReturnMembership, OperationKind.MoveMembership })
        {
            await load.UntilMoreAsync(50);
            await RunAsync(client, kind);
            await UntilInUseAsync(cluster, isInUse: kind == OperationKind.ReturnMembership);
            await UntilAllKnowAsync(cluster);

            // The configuration files still name the database, and starting nodes ask it where the membership is.
            await cluster.StopAsync(2);
            await load.UntilMoreAsync(50);
            await cluster.StartAsync(2);
            await UntilAllKnowAsync(cluster);
            Assert.Equal(OperationState.Done, (await client.Administration.FindOperationAsync(before))?.State);
        }

        await load.VerifyAsync();
        Assert.Contains(
            "nothing to move",
            (await client.Administration.PlanOperationAsync(Request(OperationKind.MoveMembership))).Refusal!,
            StringComparison.Ordinal
        );
    }

    private static OperationRequest Request(OperationKind kind, int node = 0) =>
        new()
        {
            Id = Guid.NewGuid(),
            Kind = kind,
            Node = node,
            Who = "test",
        };

    private static async Task<Guid> RunAsync(LatticeClient client, OperationKind kind, int node = 0)
    {
        OperationReport begun = await client.Administration.StartOperationAsync(Request(kind, node));
        Assert.Null(begun.Refusal);
        OperationReport? ended = await Eventually.HoldsAsync(
            () => client.Administration.FindOperationAsync(begun.Request.Id),
            report => report?.HasEnded == true,
            Timeout,
            $"{kind} has ended"
        );
        Assert.Null(ended!.Failure);
        return begun.Request.Id;
    }

    /// <summary>Waits until a new cluster has its nodes' feature level.</summary>
    private static async Task UntilReadyAsync(InProcessCluster cluster)
    {
        await cluster.WaitUntilLedAsync();
        await Eventually.HoldsAsync(
            () => cluster.Nodes.All(node => cluster[node].Host.Status().Level == FeatureLevels.Newest),
            Timeout,
            "all nodes work at the newest feature level"
        );
    }

    private static Task UntilInUseAsync(InProcessCluster cluster, bool isInUse) =>
        Eventually.HoldsAsync(
            () =>
                cluster.Nodes.All(node =>
                    ((IMembershipDatabase)cluster[node].Services.GetRequiredService<IMembershipTable>()).IsInUse == isInUse
                ),
            Timeout,
            $"all nodes {(isInUse ? "use" : "do without")} the database"
        );

    /// <summary>Waits until every node sees all nodes, each exactly once.</summary>
    private static Task UntilAllKnowAsync(InProcessCluster cluster)
    {
        string wanted = string.Join(' ', cluster.Nodes.Select(NodeInfo.SiloName));
        return Eventually.HoldsAsync(
            () =>
                cluster.Nodes.All(node =>
                    string.Join(
                        ' ',
                        cluster[node]
                            .Services.GetRequiredService<IClusterMembershipService>()
                            .CurrentSnapshot.Members.Values.Where(m => m.Status == SiloStatus.Active)
                            .Select(m => m.Name)
                            .Order()
                    ) == wanted
                ),
            Timeout,
            $"every node knows {wanted}"
        );
    }
}
