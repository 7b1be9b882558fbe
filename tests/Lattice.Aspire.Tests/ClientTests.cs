using Lattice.Client;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Diagnostics.HealthChecks;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Options;

namespace Lattice.Aspire.Tests;

/// <summary>Clients of an application in Aspire. No test needs a cluster.</summary>
public sealed class ClientTests
{
    private readonly HostApplicationBuilder _builder = new(new HostApplicationBuilderSettings { DisableDefaults = true });

    public ClientTests() =>
        _builder.Configuration.AddInMemoryCollection([
            new("ConnectionStrings:state", "127.0.0.1:1,127.0.0.1:2"),
            new("ConnectionStrings:orders", "127.0.0.1:3"),
            new("Aspire:Lattice:Client:orders:ClientOptions:Token", "secret"),
        ]);

    [Fact]
    public void Clients_of_several_clusters_have_their_own_options_and_health_checks()
    {
        _builder.AddLatticeClient("state");
        _builder.AddKeyedLatticeClient("orders");
        using IHost host = _builder.Build();
        IOptionsMonitor<LatticeClientOptions> options = host.Services.GetRequiredService<IOptionsMonitor<LatticeClientOptions>>();

        Assert.Equal(["127.0.0.1:1", "127.0.0.1:2"], options.CurrentValue.Gateways);
        Assert.Null(options.CurrentValue.Token);
        Assert.Equal(["127.0.0.1:3"], options.Get("orders").Gateways);
        Assert.Equal("secret", options.Get("orders").Token);
        Assert.NotSame(host.Services.GetRequiredService<LatticeClient>(), host.Services.GetRequiredKeyedService<LatticeClient>("orders"));
        Assert.Equal(
            ["Lattice", "Lattice_orders"],
            host.Services.GetRequiredService<IOptions<HealthCheckServiceOptions>>().Value.Registrations.Select(r => r.Name)
        );
    }

    [Fact]
    public async Task The_start_and_the_health_checks_use_the_replacements_of_a_test()
    {
        _builder.AddLatticeClient("state", configureOptions: options => options.ConnectOnStart = true);
        _builder.AddKeyedLatticeClient("orders");
        _builder.Services.AddSingleton<ILatticeClient>(new InMemoryLatticeClient());
        _builder.Services.AddKeyedSingleton<ILatticeClient>("orders", new InMemoryLatticeClient());
        using IHost host = _builder.Build();

        await host.StartAsync();

        Assert.Equal(HealthStatus.Healthy, (await host.Services.GetRequiredService<HealthCheckService>().CheckHealthAsync()).Status);
        await host.StopAsync();
    }

    [Fact]
    public void A_second_client_without_a_key_is_rejected()
    {
        _builder.AddLatticeClient("state");

        InvalidOperationException e = Assert.Throws<InvalidOperationException>(() => _builder.AddLatticeClient("orders"));

        Assert.Contains("'state'", e.Message, StringComparison.Ordinal);
    }

    [Fact]
    public void An_unknown_option_is_reported()
    {
        _builder.Configuration["Aspire:Lattice:Client:ClientOptions:Tokn"] = "secret";
        _builder.AddLatticeClient("state");
        using IHost host = _builder.Build();

        ArgumentException e = Assert.Throws<ArgumentException>(() => host.Services.GetRequiredService<LatticeClient>());

        Assert.Contains("'Tokn'", e.Message, StringComparison.Ordinal);
    }

    [Fact]
    public void A_missing_connection_string_is_reported() =>
        Assert.Contains(
            "ConnectionStrings:cache",
            Assert.Throws<InvalidOperationException>(() => _builder.AddLatticeClient("cache")).Message,
            StringComparison.Ordinal
        );
}
