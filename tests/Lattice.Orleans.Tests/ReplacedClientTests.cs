using Lattice.Client;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.DependencyInjection.Extensions;
using Microsoft.Extensions.Hosting;
using Orleans.Configuration;
using Orleans.Storage;

namespace Lattice.Orleans.Tests;

/// <summary>The providers use an <see cref="ILatticeClient"/> that replaces the application's client, but no view of that client.</summary>
[Collection(LatticeCluster.Name)]
public sealed class ReplacedClientTests(LatticeFixture lattice)
{
    private readonly string _service = LatticeFixture.NewService();
    private readonly HostApplicationBuilder _builder = LatticeFixture.NewApplication();

    private IServiceCollection Services => _builder.Services;

    [Theory]
    [InlineData("add")]
    [InlineData("replace")]
    [InlineData("remove")]
    [InlineData("remove both")]
    public async Task A_replacement_gets_all_writes(string way)
    {
        IServiceCollection services = Services.AddLatticeClient(Connect);
        _ = way switch
        {
            "add" => services.AddSingleton<ILatticeClient>(new InMemoryLatticeClient()),
            "replace" => services.Replace(ServiceDescriptor.Singleton<ILatticeClient>(new InMemoryLatticeClient())),
            "remove" => services.RemoveAll<ILatticeClient>().AddSingleton<ILatticeClient>(new InMemoryLatticeClient()),
            _ => services.RemoveAll<ILatticeClient>().RemoveAll<LatticeClient>().AddSingleton<ILatticeClient>(new InMemoryLatticeClient()),
        };

        await AssertReplacementIsUsedAsync(silo => silo.AddLatticeGrainStorage("carts"));
    }

    [Fact]
    public async Task A_keyed_replacement_gets_all_writes()
    {
        Services.AddKeyedLatticeClient("state", Connect).AddKeyedSingleton<ILatticeClient>("state", new InMemoryLatticeClient());

        await AssertReplacementIsUsedAsync(silo => silo.AddLatticeGrainStorage("carts", o => o.ServiceKey = "state"), key: "state");
    }

    [Fact]
    public async Task A_provider_with_the_connection_string_of_the_replaced_client_uses_the_replacement()
    {
        _builder.Configuration.AddInMemoryCollection([
            new("ConnectionStrings:state", lattice.Gateway),
            new("Orleans:GrainStorage:carts:ProviderType", "Lattice"),
            new("Orleans:GrainStorage:carts:ServiceKey", "state"),
        ]);
        Services.AddLatticeClient(Connect).AddSingleton<ILatticeClient>(new InMemoryLatticeClient());

        await AssertReplacementIsUsedAsync(_ => { });
    }

    [Fact]
    public async Task A_silo_with_a_replacement_starts_without_gateways()
    {
        IServiceCollection services = Services.AddLatticeClient(o => o.ConnectOnStart = true);
        services.AddSingleton<ILatticeClient>(new InMemoryLatticeClient());

        await AssertReplacementIsUsedAsync(silo => silo.AddLatticeGrainStorage("carts"), starts: true);
    }

    [Theory]
    [InlineData("prefix")]
    [InlineData("own class")]
    [InlineData("tenant")]
    public async Task A_view_of_the_client_hides_no_records(string view)
    {
        Services.AddLatticeClient(Connect);
        _ = view switch
        {
            "prefix" => Services.AddSingleton(Prefixed),
            "own class" => Services.AddSingleton(provided => ForwardingClient.To(Prefixed(provided))),
            _ => Services.AddScoped<ILatticeClient>(_ => throw new InvalidOperationException("There is no request.")),
        };
        IHost host = Build(silo => silo.AddLatticeGrainStorage("carts"));
        await using var disposal = (IAsyncDisposable)host;

        await WriteAsync(host);

        Assert.Single(await lattice.Client.ScanPrefixAsync($"{_service}/state/").ToListAsync());

        static ILatticeClient Prefixed(IServiceProvider provided) => provided.GetRequiredService<LatticeClient>().WithPrefix("own/");
    }

    private static Task WriteAsync(IHost host) =>
        host
            .Services.GetRequiredKeyedService<IGrainStorage>("carts")
            .WriteStateAsync("cart", GrainId.Create("cart", "ada"), new GrainState<Cart>(new Cart()));

    private void Connect(LatticeClientOptions options)
    {
        options.ClusterName = "test";
        options.Gateways.Add(lattice.Gateway);
    }

    private IHost Build(Action<ISiloBuilder> configure) =>
        _builder
            .UseOrleans(silo =>
                configure(silo.UseLocalhostClustering(Ports.Free(), Ports.Free()).Configure<ClusterOptions>(o => o.ServiceId = _service))
            )
            .Build();

    private async Task AssertReplacementIsUsedAsync(Action<ISiloBuilder> configure, string? key = null, bool starts = false)
    {
        IHost host = Build(configure);
        await using var disposal = (IAsyncDisposable)host;
        if (starts)
        {
            await host.StartAsync();
        }

        await WriteAsync(host);

        Assert.Single(await host.Services.GetRequiredKeyedService<ILatticeClient>(key).ScanPrefixAsync($"{_service}/state/").ToListAsync());
        Assert.Empty(await lattice.Client.ScanPrefixAsync($"{_service}/").ToListAsync());
        if (starts)
        {
            await host.StopAsync();
        }
    }

#pragma warning disable CA1852 // The proxy derives from it.
    private class ForwardingClient : System.Reflection.DispatchProxy
#pragma warning restore CA1852
    {
        private ILatticeClient _inner = null!;

        public static ILatticeClient To(ILatticeClient inner)
        {
            ILatticeClient proxy = Create<ILatticeClient, ForwardingClient>();
            ((ForwardingClient)proxy)._inner = inner;
            return proxy;
        }

        protected override object? Invoke(System.Reflection.MethodInfo? targetMethod, object?[]? args) =>
            targetMethod!.Invoke(_inner, args);
    }
}
