using Lattice.Client;
using Lattice.Grains;
using Lattice.Node.Hosting;
using Lattice.Silo.Configuration;
using Microsoft.Extensions.DependencyInjection;

namespace Lattice.Cluster.Tests.Membership;

/// <summary>Starts a node in every state of the system group, which stores the membership.</summary>
public sealed class ReplicatedMembershipTests
{
    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(60);

    [Fact]
    public async Task Nodes_that_start_together_find_each_other_and_ignore_their_earlier_processes()
    {
        await using var cluster = new InProcessCluster();
        await cluster.StartAsync();
        await UntilAllKnowAsync(cluster, 1, 2, 3);
        for (int i = 0; i < 2; i++)
        {
            await cluster.StopAsync(3);
            await UntilAllKnowAsync(cluster, 1, 2);
            await cluster.StartAsync(3);
            await UntilAllKnowAsync(cluster, 1, 2, 3);
        }
    }

    /// <summary>Two of three nodes wait for the third one before they bootstrap a cluster without it.</summary>
    [Fact]
    [Trait("Share", "Full")]
    public async Task A_new_node_reports_its_status_alone_and_serves_once_its_peers_run()
    {
        await using var cluster = new InProcessCluster();
        await cluster.StartAsync(1);

        await using LatticeClient client = await cluster.ConnectAsync(1);
        await InProcessCluster.WaitForStatusAsync(
            client,
            status => status.Nodes.Count(n => n.Reachable) == 1,
            "the node tells about itself"
        );
        await cluster.StartAsync(2, 3);
        await client.PutAsync("key", "value");

        await UntilAllKnowAsync(cluster, 1, 2, 3);
        Assert.Equal("value", (await client.GetAsync("key"))!.Text);
    }

    [Fact]
    public async Task Nodes_that_return_without_a_majority_report_each_others_status()
    {
        await using var cluster = new InProcessCluster(nodes: 5);
        await cluster.StartAsync();
        await cluster.WaitUntilLedAsync();
        await Task.WhenAll(cluster.Nodes.Select(cluster.StopAsync));

        await cluster.StartAsync(1, 2);

        await using LatticeClient client = await cluster.ConnectAsync(1);
        await InProcessCluster.WaitForStatusAsync(
            client,
            status => status.Nodes.Where(n => n.Reachable).Select(n => n.Node).SequenceEqual([1, 2]),
            "both nodes are reachable"
        );
    }

    [Fact]
    public async Task A_node_that_returns_without_a_majority_is_joined_by_the_next_ones()
    {
        await using var cluster = new InProcessCluster();
        await cluster.StartAsync();
        await UntilAllKnowAsync(cluster, 1, 2, 3);
        await using (LatticeClient client = await cluster.ConnectAsync())
        {
            await client.PutAsync("key", "value");
        }

        await Task.WhenAll(cluster.StopAsync(1), cluster.StopAsync(2), cluster.StopAsync(3));
        await cluster.StartAsync(3);
        await UntilAllKnowAsync(cluster, 3);
        await cluster.StartAsync(1);

        await UntilAllKnowAsync(cluster, 1, 3);
        await using LatticeClient later = await cluster.ConnectAsync(3);
        Assert.Equal("value", (await later.GetAsync("key"))!.Text);
    }

    [Fact]
    [Full(Part.Membership)]
    public async Task A_nonmember_is_a_silo_and_stays_one_after_it_is_added_and_removed()
    {
        await using var cluster = new InProcessCluster();
        await cluster.StartAsync();
        await cluster.WaitUntilLedAsync();
        int added = cluster.AddNode();
        await cluster.StartAsync(added);
        await UntilAllKnowAsync(cluster, 1, 2, 3, added);
        await using LatticeClient client = await cluster.ConnectAsync(1);

        await RunAsync(client, OperationKind.AddNode, added, cluster.Settings(added).Self.Address);
        await cluster.StopAsync(added);
        await cluster.StartAsync(added);
        await UntilAllKnowAsync(cluster, 1, 2, 3, added);
        await RunAsync(client, OperationKind.RemoveNode, added);
        await cluster.StopAsync(added);
        await cluster.StartAsync(added);

        await UntilAllKnowAsync(cluster, 1, 2, 3, added);
    }

    [Fact]
    public async Task A_stopped_cluster_is_moved_away_from_its_database_and_back()
    {
        await using var cluster = new InProcessCluster(nodes: 2, InProcessCluster.Sqlite);
        string written = "";
        foreach (MembershipSettings? database in new[] { InProcessCluster.Sqlite, null, InProcessCluster.Sqlite })
        {
            cluster.KeepMembershipIn(database);
            await cluster.StartAsync();
            await UntilAllKnowAsync(cluster, 1, 2);
            await using (LatticeClient client = await cluster.ConnectAsync())
            {
                Assert.Equal(written, (await client.GetAsync("key"))?.Text ?? "");
                await client.PutAsync("key", written += "x");
            }

            await Task.WhenAll(cluster.StopAsync(1), cluster.StopAsync(2));
        }
    }

    private static async Task RunAsync(LatticeClient client, OperationKind kind, int node, string address = "")
    {
        OperationReport begun = await client.Administration.StartOperationAsync(
            new OperationRequest
            {
                Id = Guid.NewGuid(),
                Kind = kind,
                Node = node,
                Address = address,
                Who = "test",
            }
        );
        await Eventually.HoldsAsync(
            () => client.Administration.FindOperationAsync(begun.Request.Id),
            report => report?.State == OperationState.Done,
            Timeout,
            $"{kind} is done"
        );
    }

    /// <summary>Waits until all these nodes see exactly each other as alive.</summary>
    private static async Task UntilAllKnowAsync(InProcessCluster cluster, params int[] nodes)
    {
        string[] wanted = [.. nodes.Select(NodeInfo.SiloName)];
        foreach (int node in nodes)
        {
            await Eventually.HoldsAsync(
                () =>
                    Task.FromResult(
                        string.Join(
                            ' ',
                            ViewOf(cluster[node]).Members.Values.Where(m => m.Status == SiloStatus.Active).Select(m => m.Name).Order()
                        )
                    ),
                names => names == string.Join(' ', wanted),
                Timeout,
                $"node {node} knows {string.Join(' ', wanted)}"
            );
        }
    }

    private static ClusterMembershipSnapshot ViewOf(InProcessNode node) =>
        node.Services.GetRequiredService<IClusterMembershipService>().CurrentSnapshot;
}
