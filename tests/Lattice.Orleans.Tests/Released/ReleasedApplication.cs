using Lattice.Client;
using Microsoft.Extensions.DependencyInjection;
using Orleans.Configuration;
using Orleans.Providers.Streams.Common;
using Orleans.TestingHost;

namespace Lattice.Orleans.Tests.Released;

/// <summary>
/// The application that writes <see cref="ReleasedRecords"/> with a release, and reads them with this version. The records have the names
/// of its grains, states and indexes, so these must not change.
/// </summary>
internal sealed class ReleasedApplication(TestCluster cluster) : IAsyncDisposable
{
    public const string Service = "released";

    public static readonly TimeSpan Timeout = TimeSpan.FromSeconds(90);

    public static readonly string[] Indexes = ["customer", "code", "amount", "time", "guid"];

    public static readonly GrainIndex<Order, string> LocalIndex = new("local", order => order.Code) { IsLocal = true };

    public static readonly GrainIndex<Order, (string, int)> PairIndex = new("pair", order => (order.Customer ?? "", order.Amount))
    {
        IsDescending = true,
    };

    public IClusterClient Client => cluster.Client;

    public IServiceProvider Services => cluster.GetSiloServiceProvider(cluster.Silos[0].SiloAddress);

    public LatticeGrainStates States => Services.GetRequiredKeyedService<LatticeGrainStates>("orders");

    public ILedgerGrain Ledger => Client.GetGrain<ILedgerGrain>("ledger");

    public IOrderGrain this[string key] => Client.GetGrain<IOrderGrain>(key);

    /// <summary>Starts a silo whose stream events stay in their queues until <see cref="StartDeliveryAsync"/>.</summary>
    public static async Task<ReleasedApplication> StartAsync(ILatticeClient lattice) =>
        new(await TestSilos.StartAsync(lattice, Service, ConfigureSilo, client => client.AddLatticeStreams("events")));

    public Task StartDeliveryAsync()
    {
        IManagementGrain management = Client.GetGrain<IManagementGrain>(0);
        return management.SendControlCommandToProvider<PersistentStreamProvider>(
            "events",
            (int)PersistentStreamProviderCommand.StartAgents
        );
    }

    public async ValueTask DisposeAsync()
    {
        // The silo first: an event for an Orleans client that is disposed ends the process.
        await cluster.KillSiloAsync(cluster.Silos[0]);
        await cluster.DisposeAsync();
    }

    private static void ConfigureSilo(ISiloBuilder silo)
    {
        silo.AddLatticeGrainStorage("orders", ConfigureOrders)
            .AddLatticeGrainStorage("PubSubStore")
            .AddLatticeStreams("events", options => options.RelaysOutboxEvents = true)
            .UseLatticeReminderService()
            .AddLatticeLogConsistencyProvider("ledgers", ConfigureLedgers);
        silo.Services.Configure<StreamLifecycleOptions>("events", o => o.StartupState = StreamLifecycleOptions.RunState.AgentsStopped);
    }

    private static void ConfigureOrders(LatticeGrainStorageOptions options)
    {
        options.Compress = true;

        // Each type of value has its own encoding in the key of an entry.
        options.Index<Order>("customer", order => order.Customer);
        options.Index<Order>("code", order => order.Code, unique: true);
        options.Index<Order>("amount", order => order.Amount);
        options.Index<Order>("time", order => DateTimeOffset.UnixEpoch.AddDays(order.Amount));
        options.Index<Order>("guid", order => new Guid(order.Amount, 0, 0, new byte[8]));
        options.AddIndex(LocalIndex).AddIndex(PairIndex);
    }

    private static void ConfigureLedgers(LatticeLogConsistencyOptions options)
    {
        options.Compress = true;
        options.SnapshotInterval = 5;
        options.SnapshotVersion = "1";
    }
}
