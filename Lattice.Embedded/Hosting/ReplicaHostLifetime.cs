using Lattice.Core.Hosting;
using Lattice.Node.Archiving;
using Lattice.Node.Divergences;
using Lattice.Node.Hosting;
using Lattice.Node.LifeCycle;
using Lattice.Node.Peers;
using Lattice.Node.Tokens;
using Lattice.Silo.Membership;
using Lattice.Silo.Peers;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Options;

namespace Lattice.Silo.Hosting;

/// <summary>
/// Starts Raft before the silo is active, and runs the steps of the <see cref="NodeStop"/> at the right stages of the silo.
/// Raft starts as soon as the silo listens, because the system group stores Orleans' membership. With a membership database, Raft
/// starts when the silo's grain services are reachable. Restarting nodes then elect leaders while Orleans still probes their
/// previous silos.
/// </summary>
internal sealed class ReplicaHostLifetime(
    NodeLifeCycle lifeCycle,
    ReplicaHost host,
    IServiceProvider services,
    IHostApplicationLifetime lifetime,
    FatalReason fatal,
    DivergenceHalt divergences,
    NodeStop stop
) : ILifecycleParticipant<ISiloLifecycle>, IHostedService
{
    // Null: no membership database is configured.
    private readonly IMovableMembershipTable? _table = services.GetService<IMovableMembershipTable>();

    public void Participate(ISiloLifecycle observer)
    {
        // With a database, one stage later: the first stage prepares the database.
        observer.Subscribe(
            nameof(ReplicaHostLifetime),
            _table is null ? ServiceLifecycleStage.RuntimeInitialize : ServiceLifecycleStage.RuntimeInitialize + 1,
            StartBeforeOrleansAsync
        );
        observer.Subscribe(nameof(ReplicaHostLifetime), ServiceLifecycleStage.RuntimeGrainServices + 1, StartWithOrleans);
        observer.Subscribe(nameof(NodeStop), ServiceLifecycleStage.ApplicationServices, _ => Task.CompletedTask, AfterGrainsAsync);
        observer.Subscribe(nameof(NodeStop), ServiceLifecycleStage.RuntimeInitialize, _ => Task.CompletedTask, stop.AfterSiloAsync);
    }

    /// <inheritdoc/>
    public Task StartAsync(CancellationToken cancellationToken)
    {
        if (fatal.IsInApplication)
        {
            TimeSpan timeout = services.GetRequiredService<IOptions<HostOptions>>().Value.ShutdownTimeout;
            lifetime.ApplicationStopping.Register(() => stop.Begin(new HostingApplication(timeout, new StoppingSilos(services).FindAsync)));
        }

        return services.GetRequiredService<Archiver>().StartAsync(cancellationToken);
    }

    /// <inheritdoc/>
    public Task StopAsync(CancellationToken cancellationToken) => stop.BeforeGrainsAsync(fatal.Reason is not null, cancellationToken);

    private async Task AfterGrainsAsync(CancellationToken cancellation)
    {
        await stop.AfterGrainsAsync(cancellation).ConfigureAwait(false);
        if (stop.HasGivenUp && Environment.ExitCode == 0)
        {
            // The application's Main returns as after any stop.
            Environment.ExitCode = ExitCodes.Failed;
        }
    }

    private async Task StartBeforeOrleansAsync(CancellationToken cancellation)
    {
        if (_table is not null)
        {
            await _table.LocateAsync(cancellation).ConfigureAwait(false);
            _table.Moved += Connect;
            if (_table.IsInUse)
            {
                await services
                    .GetRequiredService<ProtectionGuard>()
                    .ThrowIfPeersRequireMoreAsync(services.GetRequiredService<SiloEquipment>().Peers, TimeProvider.System)
                    .ConfigureAwait(false);
                return;
            }
        }

        Connect();
        Start();
    }

    private Task StartWithOrleans(CancellationToken cancellation)
    {
        if (lifeCycle.Phase == NodePhase.Open)
        {
            services.GetRequiredService<PeerTransport>().Connect(services.GetRequiredService<SiloDirectory>().Route, host.PeerUnreachable);
            Start();
        }

        return Task.CompletedTask;
    }

    /// <summary>Connects the replicas to their peers without Orleans.</summary>
    private void Connect() =>
        services.GetRequiredService<PeerTransport>().Connect(services.GetRequiredService<PeerRoutes>().Route, host.PeerUnreachable);

    private void Start()
    {
        IRebuildParticipant[] participants = [.. services.GetServices<IRebuildParticipant>()];
        Task serving = lifeCycle.ServeAsync(divergences, participants, reason => fatal.TrySet(reason), lifetime.ApplicationStopping);
        _table?.OnReplicasStarted();
        _ = StopApplicationAfterAsync(serving);
    }

    private async Task StopApplicationAfterAsync(Task serving)
    {
        await serving.ConfigureAwait(false);
        lifetime.StopApplication();
    }
}
