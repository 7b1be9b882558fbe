using Lattice.Client;
using Lattice.Core.Histories;
using Lattice.Core.Hosting;
using Lattice.Node.Peers;
using Lattice.Node.Status;
using Lattice.Protocol.Peers;
using Microsoft.Extensions.DependencyInjection;

namespace Lattice.Cluster.Tests.Cluster;

public sealed class HistoryTests
{
    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(90);

    [Fact]
    [Full(Part.Restore)]
    public async Task A_client_that_has_seen_a_forced_election_does_not_use_the_abandoned_majority()
    {
        await using var cluster = new InProcessCluster();
        await cluster.StartAsync();
        await WaitForHistoryAsync(cluster);
        var options = new LatticeClientOptions { ClusterName = cluster.Settings(1).Cluster.Name, RequestTimeout = TimeSpan.FromSeconds(5) };
        cluster.Nodes.ToList().ForEach(node => options.Gateways.Add(cluster.Settings(node).Self.Gateway));
        await using LatticeClient client = await LatticeClient.ConnectAsync(options);
        await cluster.StopAsync(1);
        await cluster.StopAsync(2);
        await TryPutUntilAsync(client, failure => failure is not null);
        await ForceAsync(cluster, 3);
        await TryPutUntilAsync(client, failure => failure is null);

        await cluster.StopAsync(3);
        await cluster.StartAsync(1, 2);
        await using LatticeClient unaware = await cluster.ConnectAsync(1, 2);
        await unaware.PutAsync("key", "abandoned");

        await TryPutUntilAsync(client, failure => failure?.Message.Contains("the cluster has left", StringComparison.Ordinal) != false);
        Assert.Equal("abandoned"u8.ToArray(), (await unaware.GetAsync("key"))!.Value.ToArray());
    }

    [Fact]
    [Full(Part.Restore)]
    public async Task The_status_shows_both_of_two_unrelated_histories()
    {
        await using var cluster = new InProcessCluster(nodes: 2);
        await cluster.StartAsync();
        await WaitForHistoryAsync(cluster);
        await cluster.StopAsync(2);
        await ForceAsync(cluster, 1);
        await cluster.StopAsync(1);
        await cluster.StartAsync(2);
        await ForceAsync(cluster, 2);

        await cluster.StartAsync(1);

        foreach (int node in cluster.Nodes)
        {
            NodeStatusSource status = cluster[node].Services.GetRequiredService<NodeStatusSource>();
            await Eventually.HoldsAsync(() => status.Get().Problems.Any(NamesBoth), Timeout, $"node {node} names both histories");
        }

        bool NamesBoth(string problem) =>
            cluster.Nodes.All(node =>
                problem.Contains($"({cluster[node].Host.HistoryId:x16}) began with a forced election", StringComparison.Ordinal)
            );
    }

    [Fact]
    [Full(Part.Restore)]
    public async Task A_node_refuses_the_calls_of_another_history()
    {
        await using var cluster = new InProcessCluster(nodes: 2);
        await cluster.StartAsync();
        await WaitForHistoryAsync(cluster);
        PeerDirectory peers = cluster[1].Services.GetRequiredService<PeerDirectory>();
        await Eventually.HoldsAsync(() => peers.Find(2) is not null, Timeout, "the membership lists node 2");
        (IReplicaCalls replicas, IOperatorCalls operations) = (peers.Find(2)!, peers.FindOperator(2)!);
        await replicas.Ping();

        // Without a parent, it does not end the history of node 2. So both silos stay.
        NodeHistory history = cluster[1].Host.Core.History;
        var branch = new Branch(Id: 3, Parent: 0, BeganMs: 0, IsRestore: false, [history.Report().Sender], [], [], []);
        history.Meet(new History(branch.Id, [branch], []));
        await Eventually.HoldsAsync(() => history.Id == branch.Id, Timeout, "node 1 has entered it");

        foreach (Task call in (Task[])[replicas.Sample(0, 0).AsTask(), operations.Membership().AsTask()])
        {
            Exception refusal = await Assert.ThrowsAsync<SiloUnavailableException>(() => call);
            Assert.Contains("another history", refusal.Message, StringComparison.Ordinal);
        }
    }

    private static async Task WaitForHistoryAsync(InProcessCluster cluster)
    {
        await cluster.WaitUntilLedAsync();
        await Eventually.HoldsAsync(
            () => cluster.Nodes.All(node => cluster[node].Host.Status().Identity.History != 0),
            Timeout,
            "all have a history"
        );
    }

    private static async Task ForceAsync(InProcessCluster cluster, int node)
    {
        ReplicaHost host = cluster[node].Host;
        await Eventually.HoldsAsync(() => host.Status().Replicas.All(replica => replica.Leader == 0), Timeout, "no group has a leader");
        host.Status().Replicas.ToList().ForEach(replica => host.Administration.ForceRecovery(replica.Group));
        await Eventually.HoldsAsync(() => host.Status().Replicas.All(replica => replica.Leader == node), Timeout, "it leads all groups");
    }

    private static Task<Exception?> TryPutUntilAsync(LatticeClient client, Func<Exception?, bool> isOutcome) =>
        Eventually.HoldsAsync<Exception?>(
            async () => await Record.ExceptionAsync(() => client.PutAsync("key", "new")),
            isOutcome,
            Timeout,
            "the outcome of a write"
        );
}
