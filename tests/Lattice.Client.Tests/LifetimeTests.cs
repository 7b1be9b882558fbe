using Lattice.Client.Core.Gateways;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;

namespace Lattice.Client.Tests;

public class LifetimeTests
{
    [Fact]
    public async Task A_hosted_service_can_request_the_client_before_it_is_connected()
    {
        await using ServiceProvider services = new ServiceCollection()
            .AddLatticeClient(options => options.Gateways.Add("127.0.0.1:1"))
            .BuildServiceProvider();
        Assert.Same(services.GetRequiredService<LatticeClient>(), services.GetRequiredService<LatticeClient>());
        Assert.Single(services.GetServices<IHostedService>());
    }

    [Fact]
    public async Task A_disposed_client_fails_at_once()
    {
        var options = new LatticeClientOptions();
        options.Gateways.Add("127.0.0.1:1");
        var client = new LatticeClient(options);
        await client.DisposeAsync();
        await Assert.ThrowsAsync<ObjectDisposedException>(() => client.PutAsync("key", "value"));
        await Assert.ThrowsAsync<ObjectDisposedException>(() => client.GetAsync("key"));
    }

    [Fact]
    public async Task A_pool_can_be_disposed_twice()
    {
        var options = new LatticeClientOptions();
        options.Gateways.Add("127.0.0.1:1");
        var pool = new GatewayPool(options);
        await pool.DisposeAsync();
        await pool.DisposeAsync();
    }

    [Fact]
    public async Task Waiting_for_an_unreachable_gateway_ends_when_the_gateway_is_disposed()
    {
        var options = new LatticeClientOptions();
        options.Gateways.Add("127.0.0.1:1");
        var gateway = new NodeGateway("127.0.0.1:1", options, new SeenHistories());
        Task connected = gateway.ConnectAsync();
        await gateway.DisposeAsync();
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => connected.WaitAsync(TimeSpan.FromSeconds(10)));
    }
}
