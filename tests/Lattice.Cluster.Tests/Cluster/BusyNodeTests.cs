using Lattice.Client;
using Lattice.Grains;
using Lattice.Protocol.Peers;
using static Lattice.Cluster.Tests.Cluster.OperationTests;

namespace Lattice.Cluster.Tests.Cluster;

/// <summary>
/// Runs after the other tests. Each silo that they start forces collections, which can pause this process for so long that a
/// busy node misses its second chance, too.
/// </summary>
[CollectionDefinition(nameof(BusyNodeTests), DisableParallelization = true)]
[Collection(nameof(BusyNodeTests))]
public sealed class BusyNodeTests
{
    [Fact]
    public async Task A_busy_node_is_not_taken_for_one_that_is_down()
    {
        var busy = new BusyNode(2);
        await using var cluster = new InProcessCluster();
        cluster.ConfigureSilo = silo => silo.AddIncomingGrainCallFilter(busy.DelayAsync);
        await cluster.StartAsync();
        await cluster.WaitUntilLedAsync();
        await using LatticeClient client = await cluster.ConnectAsync(1);

        // The removal has to see the leader of each group in its short polls, so the busy node must lead none.
        Assert.Null((await EndAsync(client, await BeginAsync(client, OperationKind.TransferLeadership, "", node: 1))).Failure);

        busy.IsBusy = true;

        Assert.Null((await client.Administration.PlanOperationAsync(Request(OperationKind.TransferLeadership, "", node: 2))).Refusal);
        OperationReport removing = await BeginAsync(client, OperationKind.RemoveNode, "", node: 3);
        OperationReport? removed = await Eventually.HoldsAsync(
            () => client.Administration.FindOperationAsync(removing.Request.Id),
            o => o!.HasEnded || o.Steps[1].State == OperationState.Done,
            TimeSpan.FromMinutes(2),
            "node 3 has left all groups"
        );
        Assert.Null(removed!.Failure);
        Assert.NotEqual(0, busy.DelayedCalls);
    }

    /// <summary>Lets a node take a second to report its groups, which is longer than operations wait for it at first.</summary>
    private sealed class BusyNode(int node)
    {
        private int _delayedCalls;

        public bool IsBusy { get; set; }

        public int DelayedCalls => _delayedCalls;

        public async Task DelayAsync(IIncomingGrainCallContext call)
        {
            await call.Invoke();
            if (IsBusy && call.Result is NodeMembership answer && answer.Node == node)
            {
                Interlocked.Increment(ref _delayedCalls);
                await Task.Delay(TimeSpan.FromSeconds(1));
            }
        }
    }
}
