using Lattice.Client;
using Lattice.EndToEnd.Tests.Harness;
using Lattice.Grains;

namespace Lattice.EndToEnd.Tests;

[Full(Part.Failover)]
public sealed class HangingNodeTests
{
    [Fact]
    public async Task Status_and_incidents_are_available_while_a_node_hangs()
    {
        using var cluster = new TestCluster();
        cluster.StartAll();
        cluster.WaitUntilHealthy();
        var options = new LatticeClientOptions { ClusterName = cluster.Name };
        foreach (string gateway in cluster.Gateways)
        {
            options.Gateways.Add(gateway);
        }

        await using LatticeClient client = await LatticeClient.ConnectAsync(options);
        foreach (int node in cluster.Nodes)
        {
            cluster[node].Pause();
            ClusterStatus status = await client.Administration.StatusAsync();
            _ = await client.Administration.IncidentsAsync();
            cluster[node].Resume();

            Assert.Equal([node], status.Nodes.Where(n => !n.Reachable).Select(n => n.Node));
            cluster.WaitUntilHealthy();
        }
    }

    [Fact]
    public void A_paused_node_that_was_declared_dead_recovers_in_the_same_process()
    {
        using var cluster = new TestCluster();
        cluster.StartAll();
        cluster.WaitUntilHealthy();
        cluster[3].Pause();
        Eventually.Holds(
            () => cluster[1].Output,
            o => o.Contains("node-3 at 127.0.0.1", StringComparison.Ordinal) && o.Contains("is down", StringComparison.Ordinal),
            TimeSpan.FromSeconds(120),
            cluster.Logs
        );
        cluster[3].Resume();

        Eventually.Holds(
            () => cluster[3].Output,
            o => o.Contains("The node restarts within this process", StringComparison.Ordinal),
            TimeSpan.FromSeconds(60),
            cluster.Logs
        );
        cluster.WaitUntilHealthy(TimeSpan.FromSeconds(60));
        Assert.True(cluster[3].IsRunning);
        cluster[3].Terminate();
        Assert.Equal(0, cluster[3].ExitCode);
    }
}
