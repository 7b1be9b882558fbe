using System.Collections.Concurrent;
using Lattice.Client;
using Lattice.Client.Core.Applications;
using Lattice.Grains.Requests;
using Lattice.Orleans.Classes;
using Lattice.Orleans.Connections;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Options;
using Orleans.Configuration;
using Orleans.Metadata;
using Orleans.Providers.Streams.Common;
using Orleans.Serialization;
using Orleans.Serialization.Session;
using Orleans.Streams;

namespace Lattice.Orleans.Streams;

/// <summary>Connects the persistent streams of Orleans to queues in a Lattice cluster.</summary>
internal sealed class LatticeStreamAdapter : IQueueAdapterFactory, IQueueAdapter, IQueueAdapterCache, IDisposable
{
    private const string DefaultBalancer = "Orleans.Streams.ConsistentRingQueueBalancer";

    private readonly ConcurrentDictionary<(int Number, int Queues), StreamQueueWriter> _writers = new();
    private readonly ConcurrentDictionary<int, OutboxRelay> _relays = new();
    private readonly ConcurrentDictionary<QueueId, SimpleQueueCache> _caches = new();
    private readonly CancellationTokenSource _stopped = new();
    private readonly IServiceProvider _services;
    private readonly ILoggerFactory _loggers;
    private readonly string _cluster;

    // Only silos read queues.
    private readonly Lazy<ImplicitSubscribers> _subscribers;

    private LatticeStreamAdapter(IServiceProvider services, string name)
    {
        _services = services;
        _cluster = services.GetRequiredService<IOptions<ClusterOptions>>().Value.ClusterId;
        _loggers = services.GetRequiredService<ILoggerFactory>();
        Serializer = services.GetRequiredService<Serializer<StreamEvents>>();
        Layout = new QueueLayout(
            services.GetRequiredService<IOptions<ClusterOptions>>().Value.ServiceId,
            name,
            services.GetProviderOptions<LatticeStreamOptions>(name),
            services.GetRequiredService<ProviderClients>(),
            isSilo: services.GetService<ILocalSiloDetails>() is not null,
            ProviderClock.Of(services),
            _loggers.CreateLogger<QueueLayout>()
        );
        Classes = services.GetRequiredService<ClassRegistries>().Of(Layout.Options);
        EventClasses = services.GetRequiredService<OwnClasses>().Events;
        Router = new QueueRouter(Layout);
        Mapper = new QueueMapper(
            Layout,
            isFixed: services.GetKeyedService<IStreamQueueBalancer>(name)?.GetType().FullName is not (null or DefaultBalancer)
        );
        _subscribers = new(() => CreateSubscribers(services));
    }

    /// <inheritdoc/>
    public string Name => Layout.Provider;

    /// <summary>Delivered events are deleted.</summary>
    public bool IsRewindable => false;

    /// <inheritdoc/>
    public StreamProviderDirection Direction => StreamProviderDirection.ReadWrite;

    public Serializer<StreamEvents> Serializer { get; }

    public SerializerSessionPool Sessions => _services.GetRequiredService<SerializerSessionPool>();

    /// <summary>How often Orleans' agents ask for events.</summary>
    public TimeSpan PollingPeriod => _services.GetOptionsByName<StreamPullingAgentOptions>(Name).GetQueueMsgsTimerPeriod;

    public QueueLayout Layout { get; }

    public ClassRegistry Classes { get; }

    public EventClasses EventClasses { get; }

    public QueueRouter Router { get; }

    public QueueMapper Mapper { get; }

    public ImplicitSubscribers Subscribers => _subscribers.Value;

    /// <summary>Creates the adapter of a provider.</summary>
    public static IQueueAdapterFactory Create(IServiceProvider services, string name) => new LatticeStreamAdapter(services, name);

    /// <inheritdoc/>
    public Task QueueMessageBatchAsync<T>(
        StreamId streamId,
        IEnumerable<T> events,
        StreamSequenceToken? token,
        Dictionary<string, object>? requestContext
    )
    {
        if (token is not null)
        {
            throw new ArgumentException("Events cannot have a sequence token: the queue numbers them.", nameof(token));
        }

        (ReadOnlyMemory<byte> value, IReadOnlyCollection<OwnClass> classes) = Encode(streamId, events, requestContext);
        return AppendAsync(streamId, value, classes);
    }

    public Task PublishAsync(StreamId stream, SubscriptionChange change) =>
        AppendAsync(
            stream,
            new StreamEvents { StreamId = stream, Change = change }.Encode(Serializer, Layout.Time.GetUtcNow()),
            classes: []
        );

    public SetPlace PlaceIn(StreamLayout layout) => new(layout, _cluster);

    public StreamQueueWriter WriterOf(StreamId stream, QueuePlan plan) =>
        _writers.GetOrAdd(
            (Mapper.NumberOf(stream, plan), plan.Queues),
            static (key, self) => new StreamQueueWriter(self.Layout.QueueOf(key.Number), key.Queues, self.Layout, self.Classes),
            this
        );

    /// <summary>Null unless the plan relays events.</summary>
    public OutboxRelay? RelayOf(StreamId stream, QueuePlan plan) => plan.RelaysOutboxEvents ? RelayOf(Mapper.NumberOf(stream, plan)) : null;

    /// <summary>Moves the saved events of this silo as far as that is possible now. The owners of the queues find the others.</summary>
    public async Task StopRelaysAsync(CancellationToken cancellation)
    {
        await Task.WhenAll(_relays.Values.Select(relay => relay.DrainAsync(cancellation)))
            .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        await _stopped.CancelAsync().ConfigureAwait(false);
    }

    /// <summary>Returns the record of some events, and the classes that have to be in the layout before it is stored.</summary>
    public (ReadOnlyMemory<byte> Value, IReadOnlyCollection<OwnClass> Classes) Encode<T>(
        StreamId stream,
        IEnumerable<T> events,
        Dictionary<string, object>? requestContext
    )
    {
        var batch = new StreamEvents
        {
            StreamId = stream,
            Events = [.. events.Cast<object>()],
            RequestContext = requestContext,
            HasKnownClasses = true,
        };
        return (batch.Encode(Serializer, Layout.Time.GetUtcNow()), EventClasses.FindIn(batch.Values));
    }

    /// <summary>Orleans calls this in the context of the queue's agent.</summary>
    public IQueueAdapterReceiver CreateReceiver(QueueId queueId)
    {
        OutboxRelay relay = RelayOf((int)queueId.GetNumericId());
        return new StreamQueueReader(
            queueId,
            relay.Queue,
            _caches[queueId],
            _services.GetRequiredService<IGrainContextAccessor>().GrainContext,
            this,
            new OutboxSweep(relay, _loggers.CreateLogger<OutboxRelay>(), _stopped.Token),
            new QueueLimits(relay.Queue, Layout.Options, Layout.Time, _loggers.CreateLogger<QueueLimits>(), _stopped.Token),
            new FormerExpiry(relay.Queue, Layout.Options, Layout.Time, _loggers.CreateLogger<FormerExpiry>(), _stopped.Token),
            _loggers.CreateLogger<StreamQueueReader>()
        );
    }

    /// <summary>Appends the dead letters of all queues to these again, and returns their number.</summary>
    public async Task<int> RedeliverAsync(CancellationToken cancellation)
    {
        ILatticeClient lattice = await Layout.ConnectAsync().ConfigureAwait(false);
        QueueStatus[] queues = await new QueueSurvey(lattice, Layout.Service, Name).ReadAsync(first: 0, cancellation).ConfigureAwait(false);
        IEnumerable<DeadLetters> letters = queues.Select(status => new DeadLetters(lattice, status.Queue));
        return (await Task.WhenAll(letters.Select(queue => queue.RedeliverAsync(cancellation))).ConfigureAwait(false)).Sum();
    }

    /// <summary>Creates the cache of a queue. Orleans does this before it creates the receiver.</summary>
    public IQueueCache CreateQueueCache(QueueId queueId) =>
        _caches[queueId] = new SimpleQueueCache(Layout.Options.CacheSize, _loggers.CreateLogger<SimpleQueueCache>());

    /// <inheritdoc/>
    public Task<IQueueAdapter> CreateAdapter() => Task.FromResult<IQueueAdapter>(this);

    /// <inheritdoc/>
    public IQueueAdapterCache GetQueueAdapterCache() => this;

    /// <inheritdoc/>
    public IStreamQueueMapper GetStreamQueueMapper() => Mapper;

    /// <summary>Keeps subscriptions whose consumer fails. The receiver delivers their events again.</summary>
    public Task<IStreamFailureHandler> GetDeliveryFailureHandler(QueueId queueId) =>
        Task.FromResult<IStreamFailureHandler>(new NoOpStreamDeliveryFailureHandler());

    /// <summary>Ends the work in the background, also if the silo was not stopped.</summary>
    public void Dispose()
    {
        _stopped.Cancel();
        Layout.Dispose();
    }

    private Task<CommandResult> AppendAsync(StreamId stream, ReadOnlyMemory<byte> value, IReadOnlyCollection<OwnClass> classes) =>
        Router.RouteAsync(plan => WriterOf(stream, plan).AppendAsync([value], classes: classes), CancellationToken.None);

    private ImplicitSubscribers CreateSubscribers(IServiceProvider services)
    {
        StreamPubSubType kind = services.GetRequiredService<IOptionsMonitor<StreamPubSubOptions>>().Get(Name).PubSubType;
        return new ImplicitSubscribers(
            services.GetRequiredService<GrainBindingsResolver>(),
            areServed: kind != StreamPubSubType.ExplicitGrainBasedOnly,
            _cluster,
            services.GetServices<IStreamNamespacePredicateProvider>(),
            _loggers.CreateLogger<ImplicitSubscribers>()
        );
    }

    /// <summary>A saved event belongs to its queue, whatever the plan is by now.</summary>
    private OutboxRelay RelayOf(int number) =>
        _relays.GetOrAdd(number, queue => new OutboxRelay(
            new StreamQueueWriter(Layout.QueueOf(queue), queues: null, Layout, Classes),
            _loggers.CreateLogger<OutboxRelay>(),
            _stopped.Token
        ));
}
