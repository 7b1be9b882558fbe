using System.Net;
using System.Runtime.ExceptionServices;
using Lattice.Core.Divergences;
using Lattice.Core.Hosting;
using Lattice.Core.Replication;
using Lattice.Core.Startup;
using Lattice.Core.Telemetry;
using Lattice.Core.Threading;
using Lattice.Grains.Access;
using Lattice.Node;
using Lattice.Node.Archiving;
using Lattice.Node.Hosting;
using Lattice.Node.Operations;
using Lattice.Node.Peers;
using Lattice.Node.Verifiers;
using Lattice.Protocol.Peers;
using Lattice.Silo.Configuration;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;

namespace Lattice.NodeSimulation.Nodes;

/// <summary>
/// One process with all services of <c>Lattice.Node</c> and the etcd layer. Only Orleans, sockets and threads are replaced.
/// </summary>
internal sealed class SimulatedNode : IHostApplicationLifetime, INodeCredentials, IFailureDetector
{
    private readonly ServiceProvider _services;

    public SimulatedNode(Silos silos, NodeProcess process, NodeCoreOptions options, NodeDevices devices)
    {
        (Process, Clock) = (process, new ProcessClock(process));
        Address = new PeerProcess(IPAddress.Loopback, (ushort)Id, process.Machine.Starts);
        var log = new RunLog(silos.Cluster, Id);
        Meter = new LatticeMeter();
        process.Died += Meter.Dispose;
        try
        {
            Host = ReplicaHost.Open(
                new ReplicaHostOptions { Node = options, WorkerThreads = 1 },
                new ReplicaHostDevices(devices.Disk, devices.Engine, Clock, devices.Random, devices.Transport, log, devices.Lamport, Meter)
                {
                    Intercept = Intercept,
                }
            );
        }
        catch
        {
            // A process whose start fails never dies.
            Meter.Dispose();
            throw;
        }

        _services = new ServiceCollection()
            .AddLatticeNode()
            .AddSingleton(this)
            .AddSingleton(silos)
            .AddSingleton(Host)
            .AddSingleton(Meter)
            .AddSingleton(devices.Lamport)
            .AddSingleton(Describe(options) with { Archive = silos.Archive?.Invoke(process) })
            .AddSingleton<TimeProvider>(Clock)
            .AddSingleton<BackgroundTimeProvider>(Clock)
            .AddSingleton<BackgroundWork, PooledWork>()
            .AddSingleton<ILoggerFactory>(log)
            .AddSingleton(typeof(ILogger<>), typeof(Logger<>))
            .AddSingleton<IHostApplicationLifetime>(this)
            .AddSingleton<INodeCredentials>(this)
            .AddSingleton<IFailureDetector>(this)
            .AddSingleton<PeerDirectory, SimulatedDirectory>()
            .AddSingleton<IPeerConnector, SimulatedConnector>()
            .AddSingleton<AdminActivation>()
            .AddSingleton<IOperations, SimulatedAdminGrain>()
            .AddSingleton<IVerifiers, LocalVerifiers>()
            .AddSingleton<SimulatedEtcdHost>()
            .AddSingleton<IEtcdHost>(_ => Get<SimulatedEtcdHost>())
            .AddSingleton<IEtcdCalls>(_ => Get<SimulatedEtcdHost>().Calls)
            .BuildServiceProvider();
        process.After(0, () => _ = silos.Cluster.Spawn(RunAsync));
    }

    public int Id => Process.Machine.Id;

    public NodeProcess Process { get; }

    public ProcessClock Clock { get; }

    public PeerProcess Address { get; }

    public ReplicaHost Host { get; }

    /// <summary>Keeps the node in memory until it is disposed.</summary>
    public LatticeMeter Meter { get; }

    CancellationToken IHostApplicationLifetime.ApplicationStarted => default;

    CancellationToken IHostApplicationLifetime.ApplicationStopping => default;

    CancellationToken IHostApplicationLifetime.ApplicationStopped => default;

    IReadOnlyList<ExpiringCredential> INodeCredentials.Expiring => [];

    IReadOnlyCollection<TokenRecord>? INodeCredentials.Tokens => null;

    string INodeCredentials.TokensFingerprint => "";

    IReadOnlyList<string> INodeCredentials.Problems => [];

    IReadOnlyList<string> INodeCredentials.Warnings => [];

    public static string AddressOf(int node) => new IPEndPoint(IPAddress.Loopback, node).ToString();

    public T Get<T>()
        where T : notnull => _services.GetRequiredService<T>();

    public void StopApplication() => Process.After(50 * VirtualClock.Millisecond, Process.ShutDown);

    Task<bool> IFailureDetector.IsGoneAsync(PeerProcess silo) => throw new NotSupportedException("Only a silo asks this.");

    private NodeProcess Intercept(INodeScheduler host)
    {
        Process.Host = host;
        return Process;
    }

    private NodeInfo Describe(NodeCoreOptions options)
    {
        PeerSettings[] peers = [.. options.Peers.Select(node => new PeerSettings(node, AddressOf(node), AddressOf(node)))];
        NodeSettings settings = SettingsSchema.Defaults(Id, peers, options.DataDirectory);
        settings = settings with
        {
            Cluster = settings.Cluster with { ReplaceAfter = TimeSpan.Zero, SplitBytes = 0 },
            Performance = settings.Performance with { WorkerThreads = 1, MemoryBytes = 1L << 30 },
        };
        return new NodeInfo(settings, Clock.GetUtcNow()) { Version = "simulated" };
    }

    private async Task RunAsync()
    {
        Host.Layer = Get<SimulatedEtcdHost>();
        foreach (IHostedService service in Get<IEnumerable<IHostedService>>().Append(Get<Archiver>()))
        {
            await service.StartAsync(CancellationToken.None);
        }

        // The process knows the failures that a fault explains.
        Exception reason = await Host.Fatal;
        Process.After(0, () =>
        {
            if (reason is not StateDivergenceException found)
            {
                ExceptionDispatchInfo.Throw(reason);
                return;
            }

            // A backup or the archive has read damaged data.
            ((IReplicaEvents)Process).Diverged(found.Divergence);
        });
    }

    private sealed class PooledWork : BackgroundWork
    {
        public override Task<T> RunAsync<T>(Func<T> work) => Task.Run(work);
    }
}
