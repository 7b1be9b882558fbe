using Lattice.Client;
using Lattice.EndToEnd.Tests.Harness;
using Lattice.Grains;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;

namespace Lattice.EndToEnd.Tests;

[Full(Part.Failover)]
public sealed class HangingNodeTests
{
    [Fact]
    [Alone]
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
    public async Task An_Orleans_client_leaves_a_gateway_that_hangs_and_uses_it_again_afterwards()
    {
        using var cluster = new TestCluster();
        cluster.StartAll();
        cluster.WaitUntilHealthy();
        HostApplicationBuilder builder = Host.CreateEmptyApplicationBuilder(settings: null);
        builder.UseOrleansClient(client =>
            client.UseLatticeGateways(options =>
            {
                options.ClusterName = cluster.Name;
                options.Gateways.Add(cluster.GatewayOf(1));
            })
        );
        using IHost application = builder.Build();
        await application.StartAsync();
        IClusterClient grains = application.Services.GetRequiredService<IClusterClient>();
        TimeSpan timeout = TimeSpan.FromSeconds(60);

        // All calls to one grain use the same gateway, as long as that is in the client's list.
        int key = 0;
        await Eventually.HoldsAsync(() => NodeOfAsync(++key), node => node == 3, timeout, "a grain is called through node 3");

        cluster[3].Pause();
        Assert.Equal(0, await NodeOfAsync(key));
        await Eventually.HoldsAsync(() => NodeOfAsync(key), node => node is 1 or 2, timeout, "that grain is called through another node");

        cluster[3].Resume();
        cluster.WaitUntilHealthy(timeout);
        await Eventually.HoldsAsync(() => NodeOfAsync(++key), node => node == 3, timeout, "node 3 is used again");
        await application.StopAsync();

        async Task<int> NodeOfAsync(int grain)
        {
            try
            {
                return await grains.GetGrain<INodeGrain>(grain).Id();
            }
            catch (Exception e) when (e is OrleansException or TimeoutException)
            {
                return 0;
            }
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
