using Lattice.Core.Histories;
using Lattice.Embedded.Membership;
using Lattice.Grains;
using Lattice.Node.LifeCycle;
using Lattice.Node.Peers;
using Lattice.Silo.Configuration;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Options;

namespace Lattice.Embedded.Hosting;

/// <summary>
/// Starts Raft before the silo is active, and runs the steps of the <see cref="INodeStop"/> at the right stages of the silo.
/// Raft starts as soon as the silo listens, because the system group stores Orleans' membership. With a membership database, Raft
/// starts when the silo's grain services are reachable. Restarting nodes then elect leaders while Orleans still probes their
/// previous silos.
/// </summary>
internal sealed class ReplicaHostLifetime(
    IServiceProvider services,
    IHostApplicationLifetime lifetime,
    FatalReason fatal,
    INodeStart start,
    INodeStop stop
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
        observer.Subscribe(nameof(INodeStop), ServiceLifecycleStage.ApplicationServices, _ => Task.CompletedTask, AfterGrainsAsync);
        observer.Subscribe(nameof(INodeStop), ServiceLifecycleStage.RuntimeInitialize, _ => Task.CompletedTask, stop.AfterSiloAsync);
    }

    /// <inheritdoc/>
    public Task StartAsync(CancellationToken cancellationToken)
    {
        if (fatal.IsInApplication)
        {
            TimeSpan timeout = services.GetRequiredService<IOptions<HostOptions>>().Value.ShutdownTimeout;
            lifetime.ApplicationStopping.Register(() => stop.Begin(new HostingApplication(timeout, services.FindStoppingSilosAsync)));
        }

        return start.StartArchiverAsync(cancellationToken);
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
        await start.ExchangeWithdrawalsAsync().ConfigureAwait(false);
        if (_table is not null)
        {
            await _table.LocateAsync(cancellation).ConfigureAwait(false);
            _table.Moved += Connect;
            if (_table.IsInUse)
            {
                await start.RequireProtectionsOfPeersAsync(services.GetRequiredService<SiloEquipment>().Peers).ConfigureAwait(false);
                return;
            }
        }

        Connect();
        Start();
    }

    private Task StartWithOrleans(CancellationToken cancellation)
    {
        if (!start.HasServed)
        {
            start.Connect(services.GetRequiredService<IMembershipRoutes>());
            Start();
        }

        return Task.CompletedTask;
    }

    /// <summary>Connects the replicas to their peers without Orleans.</summary>
    private void Connect() => start.Connect(membership: null);

    private void Start()
    {
        Task serving = start.ServeAsync(Fail, lifetime.ApplicationStopping);
        _table?.OnReplicasStarted();
        _ = StopApplicationAfterAsync(serving);
    }

    private void Fail(Exception reason)
    {
        if (reason is AbandonedHistoryException { Promoted: not null } && services.GetRequiredService<NodeSettings>().Standby.IsOn)
        {
            // The next start makes it a node of the standby.
            services.GetService<IRestartPolicy>()?.TryPlan();
        }

        fatal.TrySet(reason);
    }

    private async Task StopApplicationAfterAsync(Task serving)
    {
        await serving.ConfigureAwait(false);
        lifetime.StopApplication();
    }
}
