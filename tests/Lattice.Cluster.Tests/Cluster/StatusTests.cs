using Lattice.Client;
using Lattice.Grains;
using Lattice.Silo.Status;

namespace Lattice.Cluster.Tests.Cluster;

public sealed class StatusTests
{
    [Fact]
    public async Task A_running_node_that_was_never_added_is_reported()
    {
        await using var cluster = new InProcessCluster(nodes: 1);
        await cluster.StartAsync();
        await cluster.WaitUntilLedAsync();
        int outside = cluster.AddNode();
        await cluster.StartAsync(outside);

        await using LatticeClient client = await cluster.ConnectAsync(1);
        ClusterStatus status = await InProcessCluster.WaitForStatusAsync(
            client,
            s => s.Nodes.Any(n => n.Node == outside && n.Reachable),
            "the node outside answers"
        );

        var view = ClusterView.Of(status);
        Assert.Equal((ClusterHealth.Degraded, NodeCondition.Outside), (view.Health, view.Nodes[1].Condition));
        Assert.Equal("Quorum: 1/1", MajorityText.Of(view));
    }

    [Fact]
    public async Task Each_leader_reports_that_it_accepts_the_incarnations_of_its_members()
    {
        await using var cluster = new InProcessCluster();
        await cluster.StartAsync();
        await cluster.WaitUntilLedAsync();
        await using LatticeClient client = await cluster.ConnectAsync();

        await InProcessCluster.WaitForStatusAsync(
            client,
            status => status.Nodes.SelectMany(node => node.Groups).GroupBy(replica => replica.Group).Count(AcceptsAllThree) == 3,
            "the leaders of the three groups accept their members"
        );

        static bool AcceptsAllThree(IEnumerable<GroupStatus> replicas) =>
            replicas.Any(leader => replicas.Count(member => leader.AcceptedIncarnations.Contains(member.Incarnation)) == 3);
    }

    [Fact]
    public async Task A_stalled_replica_is_reported_however_small_its_lag()
    {
        await using var cluster = new InProcessCluster();
        await cluster.StartAsync();
        await cluster.WaitUntilLedAsync();
        await using LatticeClient client = await cluster.ConnectAsync();
        await InProcessCluster.WaitForStatusAsync(
            client,
            s => ClusterView.Of(s).Nodes.All(n => n.Condition == NodeCondition.Ready),
            "all nodes are ready"
        );
        const uint group = 1;
        int leader = await cluster.LeaderOfAsync(group);
        int stuck = cluster.Nodes.First(n => n != leader);
        using var end = new ManualResetEventSlim();
        cluster[stuck].Host.Core.Find(group)!.Do(_ => end.Wait());
        try
        {
            await Task.WhenAll(Enumerable.Range(0, 10).Select(i => client.PutAsync($"key{i}", "value")));

            // Other nodes are not ready for a moment while the leaders are spread, or if they answer late.
            ClusterStatus status = await InProcessCluster.WaitForStatusAsync(
                client,
                s =>
                    ClusterView.Of(s) is { Health: ClusterHealth.Degraded } view
                    && view.Nodes.All(n => n.Status.Reachable && (n.Status.Node == stuck || n.Condition == NodeCondition.Ready)),
                "the cluster is degraded only by the stalled node"
            );

            NodeView node = ClusterView.Of(status).Nodes.Single(n => n.Condition != NodeCondition.Ready);
            Assert.Equal((stuck, NodeCondition.CatchingUp), (node.Status.Node, node.Condition));
            Assert.InRange(node.Lag, 1UL, 100UL);
        }
        finally
        {
            end.Set();
        }
    }
}
