using Lattice.Core.Divergences;
using Lattice.Core.Hosting;
using Lattice.Node.Archiving;
using Lattice.Node.Peers;
using Lattice.Protocol.Threading;
using Lattice.Silo.Configuration;
using Lattice.Silo.Divergences;
using Lattice.Silo.Membership;
using Lattice.Silo.Peers;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;

namespace Lattice.Silo.Hosting;

/// <summary>
/// Starts Raft before the silo is active, and at a stop flushes the archive and transfers its leaderships first, while everything still
/// works. In an application, the replicas stop last, because grains write their state when they are deactivated.
/// Raft starts as soon as the silo listens, because the system group stores Orleans' membership. With a membership database, Raft
/// starts when the silo's grain services are reachable. Restarting nodes then elect leaders while Orleans still probes their
/// previous silos.
/// </summary>
internal sealed partial class ReplicaHostLifetime(
    ReplicaHost host,
    IServiceProvider services,
    IHostApplicationLifetime lifetime,
    FatalReason fatal,
    DivergenceHalt divergences,
    ILogger<ReplicaHostLifetime> logger
) : ILifecycleParticipant<ISiloLifecycle>, IHostedService
{
    // Below the default of a host's ShutdownTimeout, 30 s.
    private static readonly TimeSpan OtherSilosTimeout = TimeSpan.FromSeconds(20);

    // Null: no membership database is configured.
    private readonly MovableMembershipTable? _table = services.GetService<MovableMembershipTable>();
    private readonly Lock _gate = new();
    private Task<bool> _rebuild = Task.FromResult(false);
    private bool _hasStarted;

    private bool StopsLast => fatal is { IsInApplication: true, Reason: null };

    public void Participate(ISiloLifecycle observer)
    {
        // With a database, one stage later: the first stage prepares the database.
        observer.Subscribe(
            nameof(ReplicaHostLifetime),
            _table is null ? ServiceLifecycleStage.RuntimeInitialize : ServiceLifecycleStage.RuntimeInitialize + 1,
            StartBeforeOrleansAsync
        );
        observer.Subscribe(nameof(ReplicaHostLifetime), ServiceLifecycleStage.RuntimeGrainServices + 1, StartWithOrleans);
        observer.Subscribe(nameof(ReplicaHostLifetime), ServiceLifecycleStage.RuntimeInitialize, _ => Task.CompletedTask, StopLastAsync);
    }

    /// <inheritdoc/>
    public Task StartAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    /// <inheritdoc/>
    public async Task StopAsync(CancellationToken cancellationToken)
    {
        await Rebuild(begin: false).ConfigureAwait(false);
        if (_hasStarted && fatal.Reason is null)
        {
            await services.GetRequiredService<FlushAtStop>().RunAsync(cancellationToken).ConfigureAwait(false);
        }

        await (StopsLast ? host.HandOverAsync(cancellationToken) : host.StopAsync(cancellationToken)).ConfigureAwait(false);
    }

    private async Task StopLastAsync(CancellationToken cancellation)
    {
        await Rebuild(begin: false).ConfigureAwait(false);
        if (StopsLast && _hasStarted)
        {
            using var deadline = CancellationTokenSource.CreateLinkedTokenSource(cancellation);
            deadline.CancelAfter(OtherSilosTimeout);
            await WaitForStoppingSilosAsync(deadline.Token)
                .WaitAsync(deadline.Token)
                .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }

        await host.StopAsync(cancellation).ConfigureAwait(false);
    }

    /// <summary>Silos that stop at the same time need a majority until their grains are deactivated.</summary>
    private async Task WaitForStoppingSilosAsync(CancellationToken cancellation)
    {
        SiloAddress self = services.GetRequiredService<ILocalSiloDetails>().SiloAddress;
        for (
            var poll = new RetryTimer(TimeProvider.System, Timeout.InfiniteTimeSpan, cancellation);
            ;
            await poll.NextAsync().ConfigureAwait(false)
        )
        {
            await services.GetRequiredService<ReplicatedMembershipTable>().RefreshHereAsync().ConfigureAwait(false);
            MembershipTableData table = await services
                .GetRequiredService<IMembershipTable>()
                .ReadAllAsync(cancellation)
                .ConfigureAwait(false);
            if (!table.Members.Any(silo => silo.Item1.Status == SiloStatus.ShuttingDown && !silo.Item1.SiloAddress.Equals(self)))
            {
                return;
            }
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
                return;
            }
        }

        Connect();
        Start();
    }

    private Task StartWithOrleans(CancellationToken cancellation)
    {
        if (!_hasStarted)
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
        _hasStarted = true;
        host.Undecided += divergence => _ = Task.Run(() => divergences.ExplainUndecidedAsync(divergence));
        host.Start();
        _table?.OnReplicasStarted();
        _ = StopWhenFatalAsync();
    }

    private async Task StopWhenFatalAsync()
    {
        NodeSettings settings = services.GetRequiredService<NodeSettings>();
        Exception reason = await host.Fatal.ConfigureAwait(false);
        bool mayGoOn = reason is StateDivergenceException && fatal.IsInApplication && AutomaticRebuild.IsAllowed(settings);
        if (!mayGoOn)
        {
            // Set first, so that the exit code is correct even if something else ends the process.
            fatal.TrySet(reason);
        }

        if (reason is StateDivergenceException diverged)
        {
            await divergences.ExplainAsync(diverged.Divergence).ConfigureAwait(false);
            if (!lifetime.ApplicationStopping.IsCancellationRequested && AutomaticRebuild.IsDue(settings))
            {
                services.GetService<SiloRestartPolicy>()?.PlanRebuild();
                if (mayGoOn && await Rebuild(begin: true).ConfigureAwait(false))
                {
                    _ = StopWhenFatalAsync();
                    return;
                }
            }
        }

        fatal.TrySet(reason);
        lifetime.StopApplication();
    }

    /// <summary>Returns the last rebuild. A stop waits for it, and none begins afterwards.</summary>
    private Task<bool> Rebuild(bool begin)
    {
        lock (_gate)
        {
            return begin ? _rebuild = TryRebuildAsync() : _rebuild;
        }
    }

    private async Task<bool> TryRebuildAsync()
    {
        EmbeddedRebuild rebuild = ActivatorUtilities.CreateInstance<EmbeddedRebuild>(services);
        CancellationToken stopping = lifetime.ApplicationStopping;
        try
        {
            stopping.ThrowIfCancellationRequested();
            await rebuild.RunAsync(stopping).ConfigureAwait(false);
            _ = rebuild.FollowUpAsync(stopping);
            return true;
        }
        catch (OperationCanceledException) when (stopping.IsCancellationRequested)
        {
            // The next start goes on with it.
            return false;
        }
        catch (Exception e)
        {
            LogNotRebuilt(e);
            return false;
        }
    }

    [LoggerMessage(Level = LogLevel.Critical, Message = "The node could not rebuild itself, and stops. Its next start tries again")]
    private partial void LogNotRebuilt(Exception reason);
}
