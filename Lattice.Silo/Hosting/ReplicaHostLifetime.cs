using Lattice.Core.Hosting;
using Lattice.Node.Archiving;
using Lattice.Node.Divergences;
using Lattice.Node.Hosting;
using Lattice.Node.LifeCycle;
using Lattice.Node.Peers;
using Lattice.Protocol.Threading;
using Lattice.Silo.Membership;
using Lattice.Silo.Peers;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;

namespace Lattice.Silo.Hosting;

/// <summary>
/// Starts Raft before the silo is active, and at a stop flushes the archive and transfers its leaderships first, while everything still
/// works. In an application, the replicas stop last, because grains write their state when they are deactivated.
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
    JointStop jointStop
) : ILifecycleParticipant<ISiloLifecycle>, IHostedService
{
    // Below the default of a host's ShutdownTimeout, 30 s.
    private static readonly TimeSpan OtherSilosTimeout = TimeSpan.FromSeconds(20);

    // Null: no membership database is configured.
    private readonly MovableMembershipTable? _table = services.GetService<MovableMembershipTable>();

    private bool IsHealthy => lifeCycle.Phase == NodePhase.Serving && fatal.Reason is null;

    private bool StopsLast => fatal.IsInApplication && IsHealthy;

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
    public Task StartAsync(CancellationToken cancellationToken)
    {
        lifetime.ApplicationStopping.Register(() => jointStop.NeedsMajority = fatal.IsInApplication);
        return Task.CompletedTask;
    }

    /// <inheritdoc/>
    public async Task StopAsync(CancellationToken cancellationToken)
    {
        await lifeCycle.WaitForRebuildAsync().ConfigureAwait(false);
        if (IsHealthy)
        {
            await services.GetRequiredService<FlushAtStop>().RunAsync(cancellationToken).ConfigureAwait(false);
        }

        await (StopsLast ? host.HandOverAsync(cancellationToken) : host.StopAsync(cancellationToken)).ConfigureAwait(false);
    }

    private async Task StopLastAsync(CancellationToken cancellation)
    {
        jointStop.NeedsMajority = false;
        await lifeCycle.WaitForRebuildAsync().ConfigureAwait(false);
        if (StopsLast)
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
        var poll = new RetryTimer(TimeProvider.System, Timeout.InfiniteTimeSpan, cancellation);
        while (true)
        {
            int[] stopping = await jointStop.FindStoppingNodesAsync().ConfigureAwait(false);
            if (stopping.Length == 0 && !await IsOtherSiloShuttingDownAsync(cancellation).ConfigureAwait(false))
            {
                return;
            }

            jointStop.HandOverTo(stopping);
            await poll.NextAsync().ConfigureAwait(false);
        }
    }

    /// <summary>Silos without a node, and nodes of earlier versions, announce their stop only in the membership table.</summary>
    private async Task<bool> IsOtherSiloShuttingDownAsync(CancellationToken cancellation)
    {
        SiloAddress self = services.GetRequiredService<ILocalSiloDetails>().SiloAddress;
        MembershipTableData table = await services.GetRequiredService<IMembershipTable>().ReadAllAsync(cancellation).ConfigureAwait(false);
        return table.Members.Any(silo => silo.Item1.Status == SiloStatus.ShuttingDown && !silo.Item1.SiloAddress.Equals(self));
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
