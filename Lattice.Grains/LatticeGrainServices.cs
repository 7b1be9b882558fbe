using Lattice.Core.Telemetry;
using Lattice.Core.Threading;
using Lattice.Core.Tracing;
using Lattice.Grains.Access;
using Lattice.Grains.Frames;
using Lattice.Grains.HomeGroups;
using Lattice.Grains.Load;
using Lattice.Grains.Operations;
using Lattice.Grains.Placement;
using Lattice.Grains.Verification;
using Microsoft.Extensions.DependencyInjection;
using Orleans.Configuration;
using Orleans.Metadata;
using Orleans.Runtime.GrainDirectory;
using Orleans.Runtime.Hosting;

namespace Lattice.Grains;

/// <summary>Registers the grains' services on a silo. The caller registers <see cref="NodeInfo"/> and <c>ReplicaHost</c>.</summary>
public static class LatticeGrainServices
{
    public static ISiloBuilder AddLatticeGrains(this ISiloBuilder silo)
    {
        silo.AddGrainService<ReplicaService>();
        silo.AddGrainService<OperatorService>();
        silo.AddGrainDirectory(LocalGrainDirectory.Name, static (_, _) => new LocalGrainDirectory());
        silo.Services.AddSingleton<IGrainDirectoryResolver, LocalGrainDirectoryResolver>();
        silo.Services.AddSingleton<IGrainTypeProvider, NodeGrainTypes>();
        silo.Services.AddSingleton(BackgroundTimeProvider.Shared);
        silo.Services.AddSingleton<LatticeMeter>();
        silo.Services.AddSingleton<PeerLinks>();
        silo.Services.AddSingleton<RequestMetrics>();
        silo.Services.AddSingleton<RunningOperations>();
        silo.Services.AddSingleton<ClusterMetrics>();
        silo.Services.AddHostedService<MetricsInitializer>();
        silo.Services.AddSingleton<LamportClock>();
        silo.Services.AddSingleton<OrleansReplicaTransport>();
        silo.Services.AddSingleton<PeerDirectory>();
        silo.Services.AddSingleton<PeerRoutes>();
        silo.Services.AddSingleton<SystemGroup>();
        silo.Services.AddSingleton<StatusCollector>();

        // Lazy, because the status needs the membership table, which needs the system group.
        silo.Services.AddSingleton(provided => new Lazy<NodeStatusSource>(provided.GetRequiredService<NodeStatusSource>));
        silo.Services.AddSingleton<MemberDirectory>();
        silo.Services.AddSingleton<GatewayDirectory>();
        silo.Services.AddSingleton<TopologySource>();
        silo.Services.AddSingleton<NodeStatusSource>();
        silo.Services.AddSingleton<NodeProblems>();
        silo.Services.AddSingleton<NodeDescription>();
        silo.Services.AddSingleton<NodeTraceSource>();
        silo.Services.AddSingleton<TraceCollector>();
        silo.Services.AddSingleton<RequestTally>();
        silo.Services.AddSingleton<LoadHistory>();
        silo.Services.AddSingleton<NodeLoadSource>();
        silo.Services.AddSingleton<LoadCollector>();
        silo.Services.AddHostedService<LoadSampler>();
        silo.Services.AddSingleton<LeaderChangeNotifier>();
        silo.Services.AddSingleton<RemoteGroups>();
        silo.Services.AddSingleton<HostShards>();
        silo.Services.AddSingleton<ShardRouter>();
        silo.Services.AddHostedService(static services => services.GetRequiredService<ShardRouter>());
        silo.Services.AddSingleton<HomeGroupRouter>();
        silo.Services.AddSingleton<HomeSessions>();
        silo.Services.AddSingleton<FaultInjectionService>();
        silo.Services.AddSingleton<HaltNotices>();
        silo.Services.AddSingleton<SampleSource>();
        silo.Services.AddSingleton<SampleCollector>();
        silo.Services.AddSingleton<IncidentCollector>();
        silo.Services.AddSingleton<VerifierReports>();
        silo.Services.AddSingleton<FallbackVerifiers>();
        silo.Services.AddHostedService<VerifierScheduler>();
        silo.Services.AddSingleton<AuditTrail>();
        silo.Services.AddHostedService(static services => services.GetRequiredService<AuditTrail>());
        silo.Services.AddSingleton<BackupHistory>();
        silo.Services.AddSingleton<BackupService>();
        silo.Services.AddSingleton<NodeTaskRunner>();
        silo.Services.AddSingleton<OperatorDirectory>();
        silo.Services.AddSingleton<ClusterObserver>();
        silo.Services.AddSingleton<MajorityRecovery>();
        silo.Services.AddSingleton<OperationCatalog>();
        silo.Services.AddSingleton<SystemRecordStore>();
        silo.Services.AddSingleton<TokenCollector>();
        silo.Services.AddHostedService<OperationScheduler>();
        silo.Services.AddHostedService<Balancer>();
        silo.Services.AddHostedService<RemovalReporter>();
        silo.Services.AddHostedService<RecoveryReporter>();
        silo.Services.AddHostedService<PeerMonitor>();
        silo.Services.AddHostedService<PeerConnectionLog>();
        silo.Services.AddHostedService<PeerShutdownListener>();
        silo.Services.AddSingleton<PeerFailureDetector>();
        silo.Services.AddSingleton<ILifecycleParticipant<ISiloLifecycle>>(static services =>
            services.GetRequiredService<PeerFailureDetector>()
        );
        silo.Services.AddSingleton<SiloFailureDetector>();
        silo.Services.AddSingleton<ILifecycleParticipant<ISiloLifecycle>, StaleSiloCleanup>();
        silo.Services.AddSingleton<FrameConnector>();
        silo.Services.AddSingleton<DuplicateNodes>();
        silo.Services.AddSingleton<FrameReceiver>();
        silo.Configure<SiloConnectionOptions>(o =>
        {
            o.ConfigureSiloInboundConnection(connection => connection.UseMiddleware<PeerFailureDetector>());
            o.ConfigureSiloInboundConnection(connection => connection.UseMiddleware<FrameReceiver>());
            o.ConfigureSiloOutboundConnection(connection => connection.UseMiddleware<PeerFailureDetector>());
        });
        return silo;
    }
}
