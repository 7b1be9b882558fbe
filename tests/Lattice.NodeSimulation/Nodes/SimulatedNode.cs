using System.Diagnostics.CodeAnalysis;
using System.Net;
using System.Runtime.ExceptionServices;
using Lattice.Core.Divergences;
using Lattice.Core.Histories;
using Lattice.Core.Hosting;
using Lattice.Core.Startup;
using Lattice.Core.Telemetry;
using Lattice.Core.Threading;
using Lattice.Node;
using Lattice.Node.Admission;
using Lattice.Node.Archiving;
using Lattice.Node.Divergences;
using Lattice.Node.Hosting;
using Lattice.Node.LifeCycle;
using Lattice.Node.Operations;
using Lattice.Node.Peers;
using Lattice.Node.Verifiers;
using Lattice.Node.Withdrawals;
using Lattice.Protocol.Calls;
using Lattice.Protocol.Peers;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;

namespace Lattice.NodeSimulation.Nodes;

/// <summary>
/// One process with the life cycle and all services of <c>Lattice.Node</c>, and the etcd layer. Only Orleans, sockets and threads are
/// replaced.
/// </summary>
[SuppressMessage("Design", "CA1001", Justification = "A simulated process dies without closing its files.")]
internal sealed class SimulatedNode : IHostApplicationLifetime, IFailureDetector
{
    private readonly Silos _silos;
    private readonly NodeLifeCycle _lifeCycle;
    private readonly ServiceProvider _services;
    private Exception? _failure;

    public SimulatedNode(Silos silos, NodeProcess process, NodeCoreOptions options, NodeDevices devices)
    {
        (_silos, Process, Clock) = (silos, process, new ProcessClock(process));
        Address = new PeerProcess(IPAddress.Loopback, (ushort)Id, process.Machine.Starts);
        var log = new RunLog(silos.Cluster, process.Machine);
        NodeInfo node = silos.Describe(process.Machine) with
        {
            Archive = silos.Archive?.Invoke(process),
            Standby = silos.Standby?.Invoke(process),
        };
        Meter = new LatticeMeter();
        process.Died += Meter.Dispose;
        _lifeCycle = new NodeLifeCycle(node, devices.Disk, Clock, log);
        Open(new SimulatedEquipment(silos, this, options, devices, log));
        _services = AddServices(node, log).AddSingleton(devices.Lamport).BuildServiceProvider();
        process.Died += Get<AccessLog>().Dispose;
        Task serving = _lifeCycle.ServeAsync(
            Get<DivergenceHalt>(),
            [.. Get<IEnumerable<IRebuildParticipant>>()],
            Fail,
            CancellationToken.None
        );
        process.After(0, () => _ = silos.Cluster.Spawn(() => RunAsync(serving)));
    }

    public int Id => Process.Machine.Id;

    public NodeProcess Process { get; }

    public ProcessClock Clock { get; }

    public PeerProcess Address { get; }

    public ReplicaHost Host => _lifeCycle.Replicas;

    /// <summary>Keeps the node in memory until it is disposed.</summary>
    public LatticeMeter Meter { get; }

    CancellationToken IHostApplicationLifetime.ApplicationStarted => default;

    CancellationToken IHostApplicationLifetime.ApplicationStopping => default;

    CancellationToken IHostApplicationLifetime.ApplicationStopped => default;

    public static string AddressOf(int node) => new IPEndPoint(IPAddress.Loopback, node).ToString();

    public T Get<T>()
        where T : notnull => _services.GetRequiredService<T>();

    public void StopApplication() => Process.After(50 * VirtualClock.Millisecond, Process.ShutDown);

    Task<bool> IFailureDetector.IsGoneAsync(PeerProcess silo) => throw new NotSupportedException("Only a silo asks this.");

    private void Open(SimulatedEquipment equipment)
    {
        try
        {
            _silos.Halts.Start(Process.Machine, () =>
            {
                Task opened = _lifeCycle.OpenAsync(equipment);
                (opened.IsCompleted ? opened : throw new SimulationFailure("A start waits, but it is one event.")).GetAwaiter().GetResult();
            });
            _silos.Halts.Opened(Process.Machine, Host.Status().Identity.Incarnation);
        }
        catch
        {
            // A process whose start fails never dies.
            Meter.Dispose();
            throw;
        }
    }

    private IServiceCollection AddServices(NodeInfo node, RunLog log)
    {
        IServiceCollection services = new ServiceCollection()
            .AddLatticeNode()
            .AddSingleton(this)
            .AddSingleton(_silos)
            .AddSingleton(_lifeCycle)
            .AddSingleton(Host)
            .AddSingleton(Meter)
            .AddSingleton(node)
            .AddSingleton<TimeProvider>(Clock)
            .AddSingleton<BackgroundTimeProvider>(Clock)
            .AddSingleton<BackgroundWork, PooledWork>()
            .AddSingleton<ILoggerFactory>(log)
            .AddSingleton(typeof(ILogger<>), typeof(Logger<>))
            .AddSingleton<IHostApplicationLifetime>(this)
            .AddSingleton<INodeCredentials, SimulatedCredentials>()
            .AddSingleton<IFailureDetector>(this)
            .AddSingleton<IPeerProcesses, SimulatedDirectory>()
            .AddSingleton<IPeerConnector, SimulatedConnector>()
            .AddSingleton<AdminActivation>()
            .AddSingleton<IOperations, SimulatedAdminGrain>()
            .AddSingleton<IShards, LocalShards>()
            .AddSingleton<IVerifiers, LocalVerifiers>()
            .AddSingleton<SimulatedEtcdHost>()
            .AddSingleton<IEtcdHost>(_ => Get<SimulatedEtcdHost>())
            .AddSingleton<IEtcdCalls>(_ => Get<SimulatedEtcdHost>())
            .AddSingleton<IRebuildParticipant>(_ => Get<SimulatedEtcdHost>())
            .AddSingleton(_silos.Halts.Watch(this));
        return _silos.Tokens is { } tokens ? services.AddSingleton<ITokenFile>(tokens).AddTokenChecks() : services;
    }

    private void Fail(Exception reason) => _failure = reason;

    private async Task RunAsync(Task serving)
    {
        Host.Layer = Get<SimulatedEtcdHost>();
        _ = _silos.Cluster.Spawn(Get<WithdrawalExchange>().BeforeStartAsync);
        Get<TargetWatch>().GuardClients(CancellationToken.None);
        foreach (IHostedService service in Get<IEnumerable<IHostedService>>().Append(Get<Archiver>()))
        {
            await service.StartAsync(CancellationToken.None);
        }

        _ = _silos.Cluster.Spawn(JudgeFindingsAsync);
        await serving;
        Process.After(0, Exit);
    }

    /// <summary>A backup, the archive and the etcd layer report damaged data directly to the host.</summary>
    private async Task JudgeFindingsAsync()
    {
        while (await Host.Fatal is (StateDivergenceException or HistoryEndedException) and var reason)
        {
            Task rebuilt = _lifeCycle.NextRebuild;
            if (reason is StateDivergenceException found)
            {
                _silos.Cluster.Diverged(Process.Machine, found.Divergence);
            }

            await rebuilt;
        }
    }

    private void Exit()
    {
        if (_failure is not StateDivergenceException || Process.Machine.Power.Off)
        {
            // The process knows the failures that a fault explains.
            ExceptionDispatchInfo.Throw(_failure!);
        }

        _silos.Cluster.ProcessDied(Process.Machine, "it has halted");
    }
}
