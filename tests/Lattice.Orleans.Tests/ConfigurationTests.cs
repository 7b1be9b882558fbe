using System.Net;
using Lattice.Client;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Options;

namespace Lattice.Orleans.Tests;

[Collection(LatticeCluster.Name)]
public sealed class ConfigurationTests(LatticeFixture lattice)
{
    /// <summary>As Aspire sets them: each provider names a resource, whose connection string has the same name.</summary>
    [Fact]
    public async Task Providers_need_no_code()
    {
        HostApplicationBuilder builder = LatticeFixture.NewApplication();
        string service = LatticeFixture.NewService();
        Set(builder, "ConnectionStrings:lattice", lattice.Gateway);
        Set(builder, "Orleans:ClusterId", "blue");
        Set(builder, "Orleans:ServiceId", service);
        foreach (string provider in new[] { "Clustering", "Reminders", "GrainStorage:carts", "GrainDirectory:durable" })
        {
            Set(builder, $"Orleans:{provider}:ProviderType", "Lattice");
            Set(builder, $"Orleans:{provider}:ServiceKey", "lattice");
        }

        builder.Services.Configure<ReminderOptions>(o => o.MinimumReminderPeriod = TimeSpan.FromSeconds(1));
        builder.UseOrleans(silo => silo.ConfigureEndpoints(IPAddress.Loopback, Ports.Free(), Ports.Free()));
        using IHost host = builder.Build();
        await host.StartAsync();
        ICartGrain cart = host.Services.GetRequiredService<IGrainFactory>().GetGrain<ICartGrain>("42");
        await cart.PutAsync("milk");
        await cart.RemindAsync();

        await Eventually.HoldsAsync(
            () =>
                lattice
                    .Client.ScanPrefixAsync($"{service}/")
                    .Select(found => found.KeyText.Split('/')[1])
                    .Distinct()
                    .ToArrayAsync()
                    .AsTask(),
            kinds => kinds is ["directory", "layout", "members", "reminders", "silos", "state"],
            OrderApplication.Timeout,
            "each provider has stored its records"
        );
        await host.StopAsync();
    }

    [Fact]
    public void A_section_sets_all_options()
    {
        HostApplicationBuilder builder = LatticeFixture.NewApplication();
        const string Section = "Orleans:GrainStorage:carts";
        Set(builder, $"{Section}:ProviderType", "Lattice");
        Set(builder, $"{Section}:DeleteStateOnClear", "true");
        Set(builder, $"{Section}:ConnectionString", "10.0.0.1:30001, 10.0.0.2:30001");
        Set(builder, $"{Section}:Client:Token", "secret");
        Set(builder, $"{Section}:Client:RequestTimeout", "00:00:20");
        Set(builder, $"{Section}:Client:Tls:CertificateFile", "a.pem");
        Set(builder, $"{Section}:Client:Tls:KeyFile", "a.key");
        Set(builder, $"{Section}:Client:Tls:AuthorityFile", "ca.pem");
        builder.UseOrleans(silo => silo.UseLocalhostClustering());
        using IHost host = builder.Build();

        LatticeGrainStorageOptions options = host.Services.GetRequiredService<IOptionsMonitor<LatticeGrainStorageOptions>>().Get("carts");

        Assert.True(options.DeleteStateOnClear);
        Assert.Equal(["10.0.0.1:30001", "10.0.0.2:30001"], options.Client!.Gateways);
        Assert.Equal(("", "secret", 20), (options.Client.ClusterName, options.Client.Token, options.Client.RequestTimeout.TotalSeconds));
        Assert.Equal(new LatticeTls("a.pem", "a.key", "ca.pem"), options.Client.Tls);
    }

    [Fact]
    public void A_section_sets_the_options_of_a_stream_provider()
    {
        HostApplicationBuilder builder = LatticeFixture.NewApplication();
        const string Section = "Orleans:Streaming:events";
        Set(builder, $"{Section}:ProviderType", "Lattice");
        Set(builder, $"{Section}:ConnectionString", "10.0.0.1:30001");
        Set(builder, $"{Section}:RelaysOutboxEvents", "true");
        Set(builder, $"{Section}:MaxDeliveryAttempts", "7");
        builder.UseOrleans(silo => silo.UseLocalhostClustering());
        using IHost host = builder.Build();

        LatticeStreamOptions options = host.Services.GetRequiredService<IOptionsMonitor<LatticeStreamOptions>>().Get("events");

        Assert.True(options.RelaysOutboxEvents);
        Assert.Equal(7, options.MaxDeliveryAttempts);
    }

    [Fact]
    public async Task A_provider_without_a_client_prevents_the_start()
    {
        Assert.Contains("AddLatticeClient", await ErrorOfAsync(null), StringComparison.Ordinal);
        Assert.Contains("'other'", await ErrorOfAsync(o => o.ServiceKey = "other"), StringComparison.Ordinal);
    }

    [Fact]
    public async Task An_invalid_gateway_prevents_the_start()
    {
        string error = await ErrorOfAsync(o => o.Client = new LatticeClientOptions { Gateways = { "10.0.0.1" } });

        Assert.Contains("The grain storage 'carts'", error, StringComparison.Ordinal);
        Assert.Contains("'10.0.0.1' has no port", error, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("carts", "its own name")]
    [InlineData("former", "no grain storage with this name")]
    public async Task A_former_storage_that_does_not_exist_prevents_the_start(string former, string reason)
    {
        string error = await ErrorOfAsync(o =>
            (o.Client, o.MoveFrom) = (new LatticeClientOptions { Gateways = { lattice.Gateway } }, former)
        );

        Assert.Contains($"The grain storage 'carts' has MoveFrom = '{former}'", error, StringComparison.Ordinal);
        Assert.Contains(reason, error, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Storages_that_name_each_other_prevent_the_start()
    {
        HostApplicationBuilder builder = LatticeFixture.NewApplication();
        builder.Services.AddSingleton(lattice.Client);
        builder.UseOrleans(silo =>
            silo.UseLocalhostClustering(Ports.Free(), Ports.Free())
                .AddLatticeGrainStorage("a", o => o.MoveFrom = "b")
                .AddLatticeGrainStorage("b", o => o.MoveFrom = "a")
        );
        using IHost host = builder.Build();

        var error = await Assert.ThrowsAsync<OrleansConfigurationException>(() => host.StartAsync());

        Assert.Contains("'a' → 'b' → 'a'", error.Message, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_former_storage_whose_states_expire_prevents_the_start()
    {
        HostApplicationBuilder builder = LatticeFixture.NewApplication();
        builder.Services.AddSingleton(lattice.Client);
        var redis = StackExchange.Redis.ConfigurationOptions.Parse($"127.0.0.1:{Ports.Free()}");
        builder.UseOrleans(silo =>
            silo.UseLocalhostClustering(Ports.Free(), Ports.Free())
                .AddRedisGrainStorage("former", o => (o.ConfigurationOptions, o.EntryExpiry) = (redis, TimeSpan.FromHours(1)))
                .AddLatticeGrainStorage("carts", o => o.MoveFrom = "former")
        );
        using IHost host = builder.Build();

        var error = await Assert.ThrowsAsync<OrleansConfigurationException>(() => host.StartAsync());

        Assert.Contains("whose states expire", error.Message, StringComparison.Ordinal);
    }

    private static void Set(HostApplicationBuilder builder, string key, string value) => builder.Configuration[key] = value;

    private static async Task<string> ErrorOfAsync(Action<LatticeGrainStorageOptions>? configure)
    {
        HostApplicationBuilder builder = LatticeFixture.NewApplication();
        builder.UseOrleans(silo => silo.UseLocalhostClustering(Ports.Free(), Ports.Free()).AddLatticeGrainStorage("carts", configure));
        using IHost host = builder.Build();
        return (await Assert.ThrowsAsync<OrleansConfigurationException>(() => host.StartAsync())).Message;
    }
}
