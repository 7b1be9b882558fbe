using Lattice.Client;
using Lattice.Grains;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;
using Orleans.Messaging;

namespace Lattice.Cluster.Tests.Cluster;

public sealed class GatewayListTests
{
    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(60);

    [Fact]
    public async Task An_Orleans_client_with_one_configured_node_survives_the_loss_of_that_node()
    {
        await using var cluster = new InProcessCluster();
        await cluster.StartAsync();
        await cluster.WaitUntilLedAsync();
        HostApplicationBuilder builder = Host.CreateEmptyApplicationBuilder(settings: null);
        builder.Logging.SetMinimumLevel(LogLevel.Critical);
        builder.UseOrleansClient(client =>
            client.UseLatticeGateways(o =>
            {
                o.ClusterName = "test";
                o.Gateways.Add(cluster.Settings(1).Self.Gateway);
            })
        );
        using IHost host = builder.Build();
        await host.StartAsync();
        IClusterClient client = host.Services.GetRequiredService<IClusterClient>();

        // A call does not show this: a silo that has just started may forward it to another one.
        IGatewayListProvider gateways = host.Services.GetRequiredService<IGatewayListProvider>();
        await Eventually.HoldsAsync(gateways.GetGateways, known => known.Count == 3, Timeout, "the client knows all gateways");

        // All calls of a client to one grain use the same gateway, so each call uses another grain.
        int key = 0;
        await Eventually.HoldsAsync(
            () => IdAsync(key++),
            id => id is 2 or 3,
            Timeout,
            "calls go through a node that the client was not given"
        );

        await cluster.StopAsync(1);

        await Eventually.HoldsAsync(() => IdAsync(0), id => id is 2 or 3, Timeout, "calls go on through the others");
        await host.StopAsync();

        async Task<int> IdAsync(int key)
        {
            try
            {
                return await client.GetGrain<INodeGrain>(key).Id().AsTask().WaitAsync(TimeSpan.FromSeconds(5));
            }
            catch (Exception e) when (e is OrleansException or TimeoutException)
            {
                // The gateway is still connecting or has stopped.
                return 0;
            }
        }
    }
}
