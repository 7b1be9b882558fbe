using Lattice.Client;
using Lattice.Client.Core.Applications;
using Lattice.Orleans.Connections;
using Lattice.Orleans.Layouts;
using Lattice.Protocol;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;
using Orleans.Providers;
using Orleans.Providers.Streams.Common;
using Orleans.Streams;
using RunState = Orleans.Configuration.StreamLifecycleOptions.RunState;

namespace Lattice.Orleans.Streams;

/// <summary>Lets a silo follow the layout of a stream provider, and take part in its changes.</summary>
internal sealed class StreamUpkeep : Upkeep
{
    private static readonly TimeSpan Polling = TimeSpan.FromSeconds(1);
    private static readonly TimeSpan PollingInChange = TimeSpan.FromMilliseconds(250);
    private static readonly TimeSpan SurveyInterval = TimeSpan.FromSeconds(5);

    // The announcement of a killed silo may have to expire first.
    private static readonly TimeSpan FixedQueuesTimeout = 1.5 * SiloAnnouncement.TimeToLive;

    // A silo starts although the cluster is unavailable.
    private static readonly TimeSpan FirstLookTimeout = TimeSpan.FromSeconds(5);

    private readonly LatticeStreamAdapter _streams;
    private readonly IServiceProvider _services;
    private readonly IClusterMembershipService _membership;
    private readonly ILocalSiloDetails _self;
    private readonly string _part;
    private readonly Announcer _announcer;
    private readonly QueueChanges _changes;
    private readonly SetMembership _sets;
    private SiloAnnouncement _announcement;
    private long? _surveyedAt;
    private bool _hasStoppedAgents;

    public StreamUpkeep(string provider, IServiceProvider services, ILogger<StreamUpkeep> logger)
        : base($"the stream provider '{provider}'", ProviderClock.Of(services), logger)
    {
        _streams = (LatticeStreamAdapter)services.GetRequiredKeyedService<IQueueAdapterFactory>(provider);
        (_services, _part) = (services, AnnouncedSilo.PartOfStreams(provider));
        (_membership, _self) = (services.GetRequiredService<IClusterMembershipService>(), services.GetRequiredService<ILocalSiloDetails>());
        _announcer = new Announcer(_part, services);
        _announcement = _announcer.Plain with { Wants = Layout.Wanted, SharesQueues = true };
        _sets = new SetMembership(Layout, _self.ClusterId, logger);
        _changes = new QueueChanges(Layout, _streams.Mapper.IsFixed, logger);
    }

    private QueueLayout Layout => _streams.Layout;

    public override void Participate(ISiloLifecycle observer)
    {
        base.Participate(observer);
        if (_services.GetService<NodeInProcess>() is null)
        {
            observer.Subscribe(nameof(StreamUpkeep), ServiceLifecycleStage.RuntimeStorageServices, JoinOtherSetsAsync);
            observer.Subscribe(nameof(StreamUpkeep), ServiceLifecycleStage.Active, IntroduceClassesAsync);
        }

        if (_streams.Mapper.IsFixed)
        {
            observer.Subscribe(nameof(StreamUpkeep), Stage + 1, RequireOwnQueuesAsync);
        }
    }

    protected override async Task<TimeSpan> StepAsync(CancellationToken cancellation)
    {
        StreamLayout streams = await Layout.GetAsync(TimeSpan.Zero, cancellation).ConfigureAwait(false);
        if (streams.Change is { } change && _streams.Router.IsIdle)
        {
            _announcement = _announcement with { Acknowledged = change.Version };
        }

        await RestartOutdatedAgentsAsync(cancellation).ConfigureAwait(false);
        ILatticeClient lattice = await Layout.ConnectAsync().ConfigureAwait(false);
        await _announcer.AnnounceAsync(lattice, _announcement, cancellation).ConfigureAwait(false);
        await _sets.UpdateAsync(cancellation).ConfigureAwait(false);
        await AddClassesAsync(cancellation).ConfigureAwait(false);
        if (IsChanging(streams) || _surveyedAt is not { } at || Time.GetElapsedTime(at) > SurveyInterval)
        {
            _surveyedAt = Time.GetTimestamp();
            await CoordinateIfFirstAsync(lattice, streams, cancellation).ConfigureAwait(false);
        }

        return IsChanging(Layout.Current) ? PollingInChange : Polling;
    }

    protected override async Task WithdrawAsync(CancellationToken cancellation) =>
        await _announcer.WithdrawAsync(await Layout.ConnectAsync().ConfigureAwait(false), cancellation).ConfigureAwait(false);

    private static bool IsChanging(StreamLayout streams) => streams is not { Change: null, Drain: null };

    /// <summary>Before a grain or a client of this set subscribes, the running sets have to keep events for it.</summary>
    private async Task JoinOtherSetsAsync(CancellationToken cancellation)
    {
        AnnouncedSilo[] others = await TryReadOtherSetsAsync(cancellation).ConfigureAwait(false);
        if (await _sets.RequireSharingAsync(others, cancellation).ConfigureAwait(false) is [])
        {
            return;
        }

        await _announcer
            .AnnounceAsync(await Layout.ConnectAsync().ConfigureAwait(false), _announcement, cancellation)
            .ConfigureAwait(false);
        await Layout.GetAsync(TimeSpan.Zero, cancellation).ConfigureAwait(false);
        await _sets.UpdateAsync(cancellation).ConfigureAwait(false);
        await Task.Delay(SetMembership.Lease, Time, cancellation).ConfigureAwait(false);
    }

    private async Task<AnnouncedSilo[]> TryReadOtherSetsAsync(CancellationToken cancellation)
    {
        using var timeout = new CancellationTokenSource(FirstLookTimeout, Time);
        using var limit = CancellationTokenSource.CreateLinkedTokenSource(cancellation, timeout.Token);
        try
        {
            return await _sets.ReadOthersAsync(limit.Token).ConfigureAwait(false);
        }
        catch (Exception e) when (e is LatticeException or OperationCanceledException && !cancellation.IsCancellationRequested)
        {
            // The first step logs the reason, and the set joins as soon as it can.
            return [];
        }
    }

    /// <summary>
    /// The first set keeps events only for the classes in the layout. Orleans knows those of this silo from this stage on.
    /// </summary>
    private async Task IntroduceClassesAsync(CancellationToken cancellation)
    {
        if (Layout.Current.IsShared && await AddClassesAsync(cancellation).ConfigureAwait(false))
        {
            await Task.Delay(SetMembership.Lease, Time, cancellation).ConfigureAwait(false);
        }
    }

    /// <summary>Returns whether the layout has lacked a subscriber class of this set.</summary>
    private async Task<bool> AddClassesAsync(CancellationToken cancellation)
    {
        StreamLayout streams = Layout.Current;
        if (ReferenceEquals(_streams.Subscribers.AddSeenTo(streams), streams))
        {
            return false;
        }

        await Layout.UpdateAsync((stored, _) => _streams.Subscribers.AddSeenTo(stored), cancellation).ConfigureAwait(false);
        return true;
    }

    /// <summary>
    /// Orleans' agents ask for their queues only when silos come or go, and for the subscribers of a stream only before its first event.
    /// Agents that the application has stopped stay stopped.
    /// </summary>
    private async Task RestartOutdatedAgentsAsync(CancellationToken cancellation)
    {
        bool isOutdated = _streams.Mapper.IsOutdated || _streams.Subscribers.IsOutdated(Layout.Current);
        if (
            _hasStoppedAgents
            || (
                isOutdated && await RunAsync(PersistentStreamProviderCommand.GetAgentsState).ConfigureAwait(false) is RunState.AgentsStarted
            )
        )
        {
            _hasStoppedAgents = true;
            await RunAsync(PersistentStreamProviderCommand.StopAgents).ConfigureAwait(false);
            _streams.Subscribers.NoteThatReadersHaveEnded();
            await RunAsync(PersistentStreamProviderCommand.StartAgents).ConfigureAwait(false);
            _hasStoppedAgents = false;
        }

        Task<object?> RunAsync(PersistentStreamProviderCommand command) =>
            ((IControllable)_services.GetRequiredKeyedService<IStreamProvider>(Layout.Provider))
                .ExecuteCommand((int)command, arg: null!)
                .WaitAsync(cancellation)!;
    }

    private async Task CoordinateIfFirstAsync(ILatticeClient lattice, StreamLayout streams, CancellationToken cancellation)
    {
        AnnouncedSilo[] all = await new LayoutRecords(lattice, Layout.Service).ReadSilosAsync(cancellation).ConfigureAwait(false);
        _sets.ReportUnsharing(all);
        AnnouncedSilo[] live = Array.FindAll(all, silo => silo.Part == _part && StatusOf(silo) != SiloStatus.Dead);
        if (live is not [var first, ..] || !Is(first, _self.SiloAddress))
        {
            return;
        }

        if (streams.Change is not null)
        {
            // A silo that joins after this refresh reads the change before it publishes.
            await _membership.Refresh(default, cancellation).ConfigureAwait(false);
        }

        IEnumerable<SiloAnnouncement?> silent = _membership
            .CurrentSnapshot.Members.Values.Where(member => member.Status != SiloStatus.Dead)
            .Where(member => !Array.Exists(live, silo => Is(silo, member.SiloAddress)))
            .Select(_ => default(SiloAnnouncement));
        string[] absent = [.. _streams.Subscribers.ViewOf(streams).Absent.Union(streams.Clusters.Skip(1).Select(SubscriberNames.OfSet))];
        await _changes
            .StepAsync(streams, [.. live.Select(silo => silo.Announcement), .. silent], absent, cancellation)
            .ConfigureAwait(false);
    }

    private bool Is(AnnouncedSilo silo, SiloAddress address) =>
        silo.Cluster == _self.ClusterId && silo.Address == address.ToParsableString();

    /// <summary>A silo of another Orleans cluster with the same service id counts as live until its announcement expires.</summary>
    private SiloStatus StatusOf(AnnouncedSilo silo) =>
        silo.Cluster == _self.ClusterId
            ? _membership.CurrentSnapshot.GetSiloStatus(SiloAddress.FromParsableString(silo.Address))
            : SiloStatus.None;

    /// <summary>The silo would run without reading its share of the queues.</summary>
    private async Task RequireOwnQueuesAsync(CancellationToken cancellation)
    {
        long began = Time.GetTimestamp();
        while (
            await Layout.GetAsync(Polling, cancellation).ConfigureAwait(false) is var streams && streams.Plan.Queues != Layout.Wanted.Queues
        )
        {
            if (Time.GetElapsedTime(began) > FixedQueuesTimeout)
            {
                throw new OrleansConfigurationException(
                    $"The stream provider '{Layout.Provider}' has {streams.Plan.Queues} queues, but QueueCount is {Layout.Wanted.Queues}. "
                        + "Only Orleans' default balancer of queues can change that while other silos run or events wait. Use that "
                        + $"balancer, or set QueueCount to {streams.Plan.Queues}, or stop all silos when the queues are empty."
                );
            }

            await Task.Delay(PollingInChange, Time, cancellation).ConfigureAwait(false);
        }
    }
}
