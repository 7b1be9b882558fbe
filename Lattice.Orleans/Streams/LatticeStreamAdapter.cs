using System.Collections.Concurrent;
using Lattice.Orleans.Connections;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Options;
using Orleans.Configuration;
using Orleans.Providers.Streams.Common;
using Orleans.Serialization;
using Orleans.Streams;

namespace Lattice.Orleans.Streams;

/// <summary>Connects the persistent streams of Orleans to queues in a Lattice cluster.</summary>
internal sealed class LatticeStreamAdapter(
    string name,
    LatticeStreamOptions options,
    ProviderClients clients,
    IOptions<ClusterOptions> cluster,
    Serializer<StreamEvents> serializer,
    ILoggerFactory loggers,
    IServiceProvider services
) : IQueueAdapterFactory, IQueueAdapter, IQueueAdapterCache, IDisposable
{
    private readonly HashRingBasedStreamQueueMapper _queues = new(
        new HashRingStreamQueueMapperOptions { TotalQueueCount = options.QueueCount },
        name
    );
    private readonly ConcurrentDictionary<QueueId, StreamQueueWriter> _writers = new();
    private readonly ConcurrentDictionary<QueueId, OutboxRelay> _relays = new();
    private readonly ConcurrentDictionary<QueueId, SimpleQueueCache> _caches = new();
    private readonly CancellationTokenSource _stopped = new();

    // Only silos read queues.
    private readonly Lazy<ImplicitSubscribers> _subscribers = new(() =>
        ActivatorUtilities.CreateInstance<ImplicitSubscribers>(services, options)
    );

    /// <inheritdoc/>
    public string Name => name;

    /// <summary>Delivered events are deleted.</summary>
    public bool IsRewindable => false;

    /// <inheritdoc/>
    public StreamProviderDirection Direction => StreamProviderDirection.ReadWrite;

    /// <summary>Creates the adapter of a provider.</summary>
    public static IQueueAdapterFactory Create(IServiceProvider services, string name) =>
        ActivatorUtilities.CreateInstance<LatticeStreamAdapter>(services, name, services.GetProviderOptions<LatticeStreamOptions>(name));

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

        return WriterOf(streamId).AppendAsync([Encode(streamId, events, requestContext)]);
    }

    public StreamQueueWriter WriterOf(StreamId stream) => WriterOf(_queues.GetQueueForStream(stream));

    /// <summary>Null without <see cref="LatticeStreamOptions.RelaysOutboxEvents"/>.</summary>
    public OutboxRelay? RelayOf(StreamId stream) => options.RelaysOutboxEvents ? RelayOf(_queues.GetQueueForStream(stream)) : null;

    /// <summary>Moves the saved events of this silo as far as that is possible now. The owners of the queues find the others.</summary>
    public async Task StopRelaysAsync(CancellationToken cancellation)
    {
        await Task.WhenAll(_relays.Values.Select(relay => relay.DrainAsync(cancellation)))
            .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        await _stopped.CancelAsync().ConfigureAwait(false);
    }

    public ReadOnlyMemory<byte> Encode<T>(StreamId stream, IEnumerable<T> events, Dictionary<string, object>? requestContext) =>
        new StreamEvents
        {
            StreamId = stream,
            Events = [.. events.Cast<object>()],
            RequestContext = requestContext,
        }.Encode(serializer);

    /// <inheritdoc/>
    public IQueueAdapterReceiver CreateReceiver(QueueId queueId) =>
        new StreamQueueReader(
            QueueOf(queueId),
            _caches[queueId],
            options,
            clients,
            serializer,
            _subscribers.Value,
            new OutboxSweep(RelayOf(queueId), loggers.CreateLogger<OutboxRelay>(), _stopped.Token),
            loggers.CreateLogger<StreamQueueReader>()
        );

    /// <summary>Appends the dead letters of all queues to these again, and returns their number.</summary>
    public async Task<int> RedeliverAsync(CancellationToken cancellation)
    {
        Client.ILatticeClient lattice = await clients.GetAsync(options).ConfigureAwait(false);
        ILogger logger = loggers.CreateLogger<StreamQueueReader>();
        IEnumerable<FailedEvents> queues = _queues.GetAllQueues().Select(id => new FailedEvents(QueueOf(id), options, logger));
        return (await Task.WhenAll(queues.Select(queue => queue.RedeliverAsync(lattice, cancellation))).ConfigureAwait(false)).Sum();
    }

    /// <summary>Creates the cache of a queue. Orleans does this before it creates the receiver.</summary>
    public IQueueCache CreateQueueCache(QueueId queueId) =>
        _caches[queueId] = new SimpleQueueCache(options.CacheSize, loggers.CreateLogger<SimpleQueueCache>());

    /// <inheritdoc/>
    public Task<IQueueAdapter> CreateAdapter() => Task.FromResult<IQueueAdapter>(this);

    /// <inheritdoc/>
    public IQueueAdapterCache GetQueueAdapterCache() => this;

    /// <inheritdoc/>
    public IStreamQueueMapper GetStreamQueueMapper() => _queues;

    /// <summary>Keeps subscriptions whose consumer fails. The receiver delivers their events again.</summary>
    public Task<IStreamFailureHandler> GetDeliveryFailureHandler(QueueId queueId) =>
        Task.FromResult<IStreamFailureHandler>(new NoOpStreamDeliveryFailureHandler());

    /// <summary>Ends the work in the background, also if the silo was not stopped.</summary>
    public void Dispose() => _stopped.Cancel();

    private StreamQueueWriter WriterOf(QueueId queue) =>
        _writers.GetOrAdd(queue, id => new StreamQueueWriter(QueueOf(id), options, clients));

    private OutboxRelay RelayOf(QueueId queue) =>
        _relays.GetOrAdd(queue, id => new OutboxRelay(WriterOf(id), loggers.CreateLogger<OutboxRelay>(), _stopped.Token));

    private StreamQueue QueueOf(QueueId id) => new(cluster.Value.ServiceId, name, id.GetNumericId());
}
