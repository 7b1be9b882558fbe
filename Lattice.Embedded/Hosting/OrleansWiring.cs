using System.Net;
using System.Net.Sockets;
using Lattice.Core.Threading;
using Lattice.Embedded.Connections;
using Lattice.Embedded.Membership;
using Lattice.Grains;
using Lattice.Node.Hosting;
using Lattice.Node.Routing;
using Lattice.Node.Settings;
using Lattice.Silo.Configuration;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.DependencyInjection.Extensions;
using Orleans.Configuration;
using Orleans.Networking.Shared;
using Orleans.Storage;

namespace Lattice.Embedded.Hosting;

/// <summary>Configures Orleans from the node's settings.</summary>
internal static class OrleansWiring
{
    // A killed silo is declared dead after three missed probes, within a few seconds. A hanging silo keeps its connections, and
    // Orleans waits as long as a connection received data within about three of the longest probe timeouts. A node that pauses
    // briefly must not be declared dead, because that ends its process. Raft does not depend on this failure detection.
    private static readonly TimeSpan ProbeInterval = TimeSpan.FromSeconds(2.5);
    private static readonly TimeSpan LongestProbe = TimeSpan.FromSeconds(4);
    private const int MissedProbes = 3;

    // Maximum time that a starting silo tries to reach every silo that the table lists as active. Dead silos are removed before
    // (StaleSiloCleanup), so this applies to hanging or unreachable silos.
    private static readonly TimeSpan MaxJoinAttemptTime = TimeSpan.FromMinutes(1);

    // Interval at which a silo updates its IAmAlive time in the table. A silo that misses four updates and cannot be reached
    // counts as dead (SiloFailureDetector).
    private static readonly TimeSpan IAmAliveInterval = TimeSpan.FromSeconds(5);

    // Maximum time until a silo notices a missed membership change or the loss of its table.
    private static readonly TimeSpan TableRefresh = TimeSpan.FromSeconds(5);

    // By default, a silo sends its load to every other silo each second and looks for idle workers twice a second. Both cause
    // much of an idle node's CPU time.
    private static readonly TimeSpan LoadRefresh = TimeSpan.FromSeconds(10);
    private static readonly TimeSpan IdleWorkersInspection = TimeSpan.FromSeconds(10);

    // Clocks for Orleans' background work. Membership has a separate clock, and grains have their own.
    private static readonly string[] BackgroundTimes =
    [
        TimeProviderNames.Messaging,
        TimeProviderNames.SystemTimers,
        TimeProviderNames.ActivationManagement,
        TimeProviderNames.GrainDirectory,
    ];

    /// <summary>Configures a silo of <c>lattice start</c>, or of an application that passes <see cref="NodeSettings"/>.</summary>
    public static void Configure(ISiloBuilder silo, NodeSettings settings)
    {
        (string siloHost, int siloPort) = HostPort.Parse(settings.Self.Address);
        (string gatewayHost, int gatewayPort) = HostPort.Parse(settings.Self.Gateway);
        IPAddress siloAddress = HostAddress.Resolve(siloHost);
        silo.Configure<SiloOptions>(o => o.SiloName = NodeInfo.SiloName(settings.Node));
        silo.Configure<ClusterOptions>(o => (o.ClusterId, o.ServiceId) = (settings.Cluster.Name, settings.Cluster.Name));
        silo.Configure<EndpointOptions>(o =>
        {
            (o.AdvertisedIPAddress, o.SiloPort, o.GatewayPort) = (siloAddress, siloPort, gatewayPort);
            o.SiloListeningEndpoint = new IPEndPoint(siloAddress, siloPort);
            o.GatewayListeningEndpoint = new IPEndPoint(ListeningAddress(HostAddress.Resolve(gatewayHost), settings), gatewayPort);
        });
        silo.Configure<SocketConnectionOptions>(o => o.NoDelay = settings.TcpNoDelay);
        silo.Configure<ClusterMembershipOptions>(DetectFailures);
        silo.Configure<DeploymentLoadPublisherOptions>(o => o.DeploymentLoadPublisherRefreshTime = LoadRefresh);
        silo.Configure<StatelessWorkerOptions>(o => o.IdleWorkersInspectionPeriod = IdleWorkersInspection);
        AddTransportAndClocks(silo.Services);
        AddSystemGroup(silo.Services);
        silo.Services.AddSingleton<IMembershipTable>(services => services.GetRequiredService<ReplicatedMembershipTable>());
    }

    private static IPAddress ListeningAddress(IPAddress gateway, NodeSettings settings) =>
        !settings.HasGatewayOnAllAddresses ? gateway
        : gateway.AddressFamily == AddressFamily.InterNetworkV6 ? IPAddress.IPv6Any
        : IPAddress.Any;

    /// <summary>Sets when other silos are declared dead.</summary>
    public static void DetectFailures(ClusterMembershipOptions o)
    {
        (o.ProbeTimeout, o.MinProbeTimeout, o.MaxProbeTimeout) = (ProbeInterval, ProbeInterval, LongestProbe);
        o.NumMissedProbesLimit = MissedProbes;
        o.MaxJoinAttemptTime = MaxJoinAttemptTime;
        o.TableRefreshTimeout = TableRefresh;
        o.IAmAliveTablePublishTimeout = IAmAliveInterval;

        // By default, Orleans considers an unknown silo dead if its generation is an hour behind this node's clock.
        // Generations may differ from clocks (SiloGeneration).
        o.SiloGenerationRetirementAge = null;
    }

    /// <summary>Replaces Orleans' transport, and its clocks unless the application has set them.</summary>
    public static void AddTransportAndClocks(IServiceCollection services)
    {
        SocketTransport.Use(services);
        var monotonic = new MonotonicTimeProvider(BackgroundTimeProvider.Shared);
        foreach (string background in BackgroundTimes)
        {
            services.TryAddKeyedSingleton<TimeProvider>(background, monotonic);
        }

        services.TryAddKeyedSingleton<TimeProvider>(TimeProviderNames.Membership, BackgroundTimeProvider.Shared);
    }

    /// <summary>Adds the membership table and the storage for Lattice's own grains in the system group.</summary>
    public static void AddSystemGroup(IServiceCollection services)
    {
        services.AddSingleton<ISystemRecords>(provided => provided.GetRequiredService<ISystemRecordStore>());
        services.AddSingleton<ReplicatedMembershipTable>();
        services.AddSingleton<ILifecycleParticipant<ISiloLifecycle>>(provided => provided.GetRequiredService<ReplicatedMembershipTable>());
        services.AddHostedService<MembershipChangeListener>();
        services.AddSingleton<SystemGrainStorage>();
        services.AddKeyedSingleton<IGrainStorage>(LatticeStorage.Name, static (provided, _) =>
            provided.GetRequiredService<SystemGrainStorage>()
        );
    }
}
