using Lattice.Client;
using Lattice.Grains;
using Lattice.Silo.Status;

namespace Lattice.Cluster.Tests;

/// <summary>Nodes without data cannot tell a new cluster from one whose data they have lost.</summary>
[Full(Part.Membership)]
public sealed class BootstrapTests
{
    [Fact]
    public async Task A_forced_election_of_an_empty_minority_is_refused_beforehand()
    {
        await using var cluster = new InProcessCluster();
        await cluster.StartAsync(1);
        await using LatticeClient client = await cluster.ConnectAsync(1);

        OperationPlan plan = await client.Administration.PlanOperationAsync(TransferToFirst());

        Assert.Contains("1 of 3 peers are too few", plan.Refusal, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_majority_begins_without_a_silent_peer_when_the_operator_confirms_it()
    {
        await using var cluster = new InProcessCluster();
        await cluster.StartAsync(1, 2);
        await using LatticeClient client = await cluster.ConnectAsync(1, 2);

        ClusterStatus waiting = await InProcessCluster.WaitForStatusAsync(client, s => s.Nodes.Count(n => n.Reachable) == 2, "two answer");
        string problem = Assert.Single(ClusterView.Of(waiting).Problems);
        Assert.Contains("wait for node 3", problem, StringComparison.Ordinal);
        Assert.Contains("lattice admin transfer-leadership 1", problem, StringComparison.Ordinal);

        OperationRequest request = TransferToFirst();
        OperationPlan plan = await client.Administration.PlanOperationAsync(request);
        Assert.Contains("Node 1, 2 will begin a new, empty cluster", plan.Warning, StringComparison.Ordinal);
        Assert.False(cluster[1].Host.Catalog.IsBootstrapped);

        Assert.Null((await client.Administration.StartOperationAsync(request with { IsConfirmed = true })).Refusal);
        OperationReport? ended = await Eventually.HoldsAsync(
            () => client.Administration.FindOperationAsync(request.Id),
            report => report?.HasEnded == true,
            TimeSpan.FromSeconds(90),
            "the operation ends"
        );
        Assert.Null(ended!.Failure);
        await client.PutAsync("key", "value");

        await cluster.StartAsync(3);
        await InProcessCluster.WaitForStatusAsync(client, s => ClusterView.Of(s).Health == ClusterHealth.Healthy, "node 3 joins");
    }

    private static OperationRequest TransferToFirst() =>
        new()
        {
            Id = Guid.NewGuid(),
            Kind = OperationKind.TransferLeadership,
            Node = 1,
            Who = "test",
        };
}
