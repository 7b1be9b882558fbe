using Lattice.Client;
using Lattice.Orleans.Connections;
using Microsoft.Extensions.DependencyInjection;
using Orleans.Configuration;
using Orleans.TestingHost;

namespace Lattice.Orleans.Tests;

/// <summary>Silos with <see cref="OrderGrain"/>. The version of the application can change between their starts.</summary>
internal sealed class OrderApplication : IAsyncDisposable
{
    public static readonly TimeSpan Timeout = TimeSpan.FromSeconds(90);

    public string Service { get; private init; } = LatticeFixture.NewService();

    public TestCluster Cluster { get; private set; } = null!;

    /// <summary>Applies to the silos that start from now on.</summary>
    public Action<LatticeGrainStorageOptions> Version { get; set; } = Indexed;

    /// <summary>Whether the silos that start from now on have the class of the grain.</summary>
    public bool HostsOrders { get; set; } = true;

    public LatticeGrainStates States => StatesOf(Cluster.Silos[^1]);

    public IOrderGrain this[object key] => Cluster.Client.GetGrain<IOrderGrain>($"{key}");

    public static void Indexed(LatticeGrainStorageOptions options) =>
        options
            .Index<Order>("customer", s => s.Customer)
            .Index<Order>("code", s => s.Code, unique: true)
            .Index<Order>("amount", s => s.Amount);

    public static async Task<OrderApplication> StartAsync(
        ILatticeClient lattice,
        Action<LatticeGrainStorageOptions>? version = null,
        short silos = 1,
        string? service = null,
        TimeProvider? time = null,
        bool outlivesRestore = false
    )
    {
        var application = new OrderApplication { Version = version ?? Indexed, Service = service ?? LatticeFixture.NewService() };
        application.Cluster = await TestSilos.StartAsync(
            lattice,
            application.Service,
            silo =>
                silo.AddLatticeGrainStorage("orders", application.Version)
                    .AddLatticeGrainStorage("PubSubStore")
                    .AddLatticeStreams("events")
                    .UseLatticeReminderService()
                    .AddLatticeLogConsistencyProvider("ledgers")
                    .Services.AddSingleton(new ProviderClock(time ?? TimeProvider.System))
                    .AddSingleton<IFatalErrorHandler, RecordedStop>()
                    .PostConfigure<GrainTypeOptions>(o =>
                        o.Classes.RemoveWhere(type => type == typeof(OrderGrain) && !application.HostsOrders)
                    ),
            client => client.AddLatticeStreams("events"),
            silos,
            hasOwnMembership: outlivesRestore
        );
        return application;
    }

    public Task<SiloHandle> AddSiloAsync(Action<LatticeGrainStorageOptions> version)
    {
        Version = version;
        return Cluster.StartAdditionalSiloAsync();
    }

    public async Task StopOldestSiloAsync()
    {
        await Cluster.StopSiloAsync(Cluster.Silos[0]);
        await Cluster.InitializeClientAsync();
    }

    /// <summary>Stops the only silo, and starts one with another version.</summary>
    public async Task ReplaceSiloAsync(Action<LatticeGrainStorageOptions> version)
    {
        await Cluster.StopSiloAsync(Cluster.Silos[0]);
        await AddSiloAsync(version);
        await Cluster.InitializeClientAsync();
    }

    public LatticeGrainStates StatesOf(SiloHandle silo) =>
        Cluster.GetSiloServiceProvider(silo.SiloAddress).GetRequiredKeyedService<LatticeGrainStates>("orders");

    public Task<IndexStatus> StatusAsync(string index, Func<IndexStatus, bool> isExpected) =>
        Eventually.HoldsAsync(() => States.GetIndexStatusAsync<Order>(index), isExpected, Timeout, $"the status of '{index}'");

    /// <summary>Waits until the index is complete, and returns the keys of the grains that have the value.</summary>
    public async Task<string> FindAsync(string index, IndexValue value)
    {
        await StatusAsync(index, status => status.IsComplete);
        return await KeysAsync(States.FindAsync<Order>(index, value));
    }

    public static async Task<string> KeysAsync(IAsyncEnumerable<StoredState<Order>> found) =>
        string.Join(' ', await found.Select(order => order.Grain.Key.ToString()).ToListAsync());

    public async ValueTask DisposeAsync()
    {
        // The silos first: an event for an Orleans client that is disposed ends the process.
        await Task.WhenAll(Cluster.Silos.ToList().Select(silo => Cluster.KillSiloAsync(silo)));
        await Cluster.DisposeAsync();
    }
}
