using Lattice.Client;
using Lattice.Core.Upgrade;
using Lattice.Grains;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;
using Orleans.Configuration;

namespace Lattice.Orleans.Tests;

/// <summary>A Lattice cluster for all tests. Each test has its own service id, and so its own records.</summary>
public sealed class LatticeFixture : IAsyncLifetime, IAsyncDisposable
{
    private readonly InProcessCluster _cluster = new(nodes: 1);

    public InProcessCluster Nodes => _cluster;

    public LatticeClient Client { get; private set; } = null!;

    public string Gateway { get; private set; } = "";

    public async Task InitializeAsync()
    {
        await _cluster.StartAsync();
        await _cluster.WaitUntilLedAsync();
        Client = await _cluster.ConnectAsync();
        Gateway = _cluster.Settings(1).Self.Gateway;
    }

    Task IAsyncLifetime.DisposeAsync() => DisposeAsync().AsTask();

    public async ValueTask DisposeAsync()
    {
        await Client.DisposeAsync();
        await _cluster.DisposeAsync();
    }

    public async Task OperateAsync(OperationKind kind, uint group, uint into = 0)
    {
        await Eventually.HoldsAsync(() => Nodes[1].Host.Level == FeatureLevels.Newest, OrderApplication.Timeout, "groups can be split");
        var request = new OperationRequest
        {
            Id = Guid.NewGuid(),
            Kind = kind,
            Group = group,
            Into = into,
            Who = "test",
        };
        Assert.Null((await Client.Administration.StartOperationAsync(request)).Refusal);
        await Eventually.HoldsAsync(
            () => Client.Administration.FindOperationAsync(request.Id),
            report => report?.State == OperationState.Done,
            OrderApplication.Timeout,
            $"{kind} is done"
        );
    }

    /// <summary>Builds a silo with Lattice clustering. Its providers work without a start.</summary>
    public IHost BuildSilo(Action<ISiloBuilder> configure, string? service = null)
    {
        HostApplicationBuilder builder = NewApplication();
        builder.Services.AddSingleton(Client);
        builder.UseOrleans(silo =>
        {
            silo.Configure<ClusterOptions>(o => (o.ClusterId, o.ServiceId) = ("blue", service ?? NewService()));
            configure(silo.UseLatticeClustering());
        });
        return builder.Build();
    }

    public static HostApplicationBuilder NewApplication()
    {
        HostApplicationBuilder builder = Host.CreateEmptyApplicationBuilder(settings: null);
        builder.Services.Configure<HostOptions>(o => o.ShutdownTimeout = TimeSpan.FromSeconds(5));
        builder.Logging.SetMinimumLevel(LogLevel.Critical);
        return builder;
    }

    public static string NewService() => Guid.NewGuid().ToString("N");
}

[CollectionDefinition(Name)]
public sealed class LatticeCluster : ICollectionFixture<LatticeFixture>
{
    public const string Name = "Lattice";
}
