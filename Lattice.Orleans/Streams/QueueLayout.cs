using Lattice.Client;
using Lattice.Client.Core.Applications;
using Lattice.Client.Core.Erasures;
using Lattice.Orleans.Connections;
using Microsoft.Extensions.Logging;

namespace Lattice.Orleans.Streams;

/// <summary>This process's copy of the <see cref="StreamLayout"/> of one provider. Until one is stored, its own options apply.</summary>
/// <param name="service">Service id of the application.</param>
/// <param name="provider">Name of the provider.</param>
/// <param name="options">Its options.</param>
/// <param name="clients">The clients.</param>
/// <param name="isSilo">Only a silo stores the first layout, because the silos have to read the queues.</param>
/// <param name="time">The clock of the provider.</param>
/// <param name="logger">Logs the plans that differ from the options.</param>
internal sealed partial class QueueLayout(
    string service,
    string provider,
    LatticeStreamOptions options,
    ProviderClients clients,
    bool isSilo,
    TimeProvider time,
    ILogger logger
) : IDisposable
{
    /// <summary>A change that takes longer is cancelled. Any process does that, because the silos may have ended.</summary>
    public static readonly TimeSpan ChangeTimeout = TimeSpan.FromSeconds(8);

    private const long Never = long.MinValue;

    private static readonly TimeSpan MaxAge = TimeSpan.FromSeconds(10);

    // Requests do not overlap, so the copy never goes back to an earlier layout.
    private readonly SemaphoreSlim _turn = new(1);
    private volatile StreamLayout _current = StreamLayout.Of(new QueuePlan(options.QueueCount, options.RelaysOutboxEvents));
    private long _readAt = Never;
    private long _changeSeenAt;

    public string Service => service;

    public string Provider => provider;

    public LatticeStreamOptions Options => options;

    public TimeProvider Time => time;

    public QueuePlan Wanted { get; } = new(options.QueueCount, options.RelaysOutboxEvents);

    public StreamLayout Current => _current;

    /// <inheritdoc cref="Layout.IsPaused"/>
    public bool IsPaused { get; private set; }

    public bool IsErased(StreamId stream) =>
        clients.Closed.Erased is { IsEmpty: false } erased
        && erased.ContainsStream(service, new StreamName(stream.GetNamespace() ?? StreamName.NoNamespace, stream.GetKeyAsString()));

    public ValueTask<ILatticeClient> ConnectAsync() => clients.GetAsync(options);

    public StreamQueue QueueOf(int number) => new(service, provider, number);

    /// <summary>Returns the layout as it was at most ten seconds ago.</summary>
    public ValueTask<StreamLayout> GetAsync(CancellationToken cancellation) => GetAsync(MaxAge, cancellation);

    /// <summary>Returns the layout as it was at most some time ago. Concurrent callers share their requests.</summary>
    public async ValueTask<StreamLayout> GetAsync(TimeSpan maxAge, CancellationToken cancellation)
    {
        long called = time.GetTimestamp();
        if (!IsFresh())
        {
            await InTurnAsync(() => IsFresh() ? Task.CompletedTask : RefreshAsync(cancellation), cancellation).ConfigureAwait(false);
        }

        return _current;

        bool IsFresh() => Volatile.Read(ref _readAt) is not Never and var readAt && time.GetElapsedTime(readAt, called) < maxAge;
    }

    /// <param name="change">Gets the stored layout and its version. It returns the same object if there is nothing to do.</param>
    /// <param name="cancellation">Ends the wait.</param>
    public Task UpdateAsync(Func<StreamLayout, long, StreamLayout> change, CancellationToken cancellation) =>
        InTurnAsync(() => StoreAsync(layout => Change(layout, change), cancellation), cancellation);

    public void Dispose() => _turn.Dispose();

    private async Task InTurnAsync(Func<Task> request, CancellationToken cancellation)
    {
        await _turn.WaitAsync(cancellation).ConfigureAwait(false);
        try
        {
            await request().ConfigureAwait(false);
        }
        finally
        {
            _turn.Release();
        }
    }

    private Layout Change(Layout layout, Func<StreamLayout, long, StreamLayout> change) =>
        layout.Streams.TryGetValue(provider, out StreamLayout? before)
        && change(before, layout.Version) is var after
        && !ReferenceEquals(after, before)
            ? layout.With(provider, after)
            : layout;

    private async Task RefreshAsync(CancellationToken cancellation)
    {
        Layout read = await StoreAsync(layout => Change(layout, (streams, _) => CancelIfLate(streams)), cancellation).ConfigureAwait(false);
        if (isSilo && !read.Streams.ContainsKey(provider))
        {
            StreamLayout first = StreamLayout.Of(Wanted) with
            {
                Subscribers = await ReadFormerSubscribersAsync(cancellation).ConfigureAwait(false),
            };
            await StoreAsync(layout => layout.Streams.ContainsKey(provider) ? layout : layout.With(provider, first), cancellation)
                .ConfigureAwait(false);
        }
    }

    private StreamLayout CancelIfLate(StreamLayout streams)
    {
        if (streams.Change is null || streams.Change != _current.Change || time.GetElapsedTime(_changeSeenAt) < ChangeTimeout)
        {
            return streams;
        }

        LogCancelled(provider, streams.Change.Next, ChangeTimeout.TotalSeconds);
        return streams with { Change = null };
    }

    private async Task<Layout> StoreAsync(Func<Layout, Layout> change, CancellationToken cancellation)
    {
        ILatticeClient lattice = await ConnectAsync().AsTask().WaitAsync(cancellation).ConfigureAwait(false);
        long began = time.GetTimestamp();
        Layout stored = await new LayoutRecords(lattice, service).UpdateAsync(change, cancellation).ConfigureAwait(false);
        IsPaused = stored.IsPaused;
        StreamLayout? streams = stored.Streams.GetValueOrDefault(provider);
        if (streams is not null || !isSilo)
        {
            Adopt(streams ?? StreamLayout.Of(Wanted));
            Volatile.Write(ref _readAt, began);
        }

        return stored;
    }

    private void Adopt(StreamLayout streams)
    {
        if (streams.Change != _current.Change)
        {
            _changeSeenAt = time.GetTimestamp();
        }

        if (streams.Plan != _current.Plan)
        {
            LogPlan(provider, streams.Plan, Wanted);
        }

        _current = streams;
    }

    /// <summary>Version 0.5.0 has a record for each namespace with implicit subscribers. Their silos may not run yet.</summary>
    private async Task<Subscriber[]> ReadFormerSubscribersAsync(CancellationToken cancellation)
    {
        ILatticeClient lattice = await ConnectAsync().ConfigureAwait(false);
        var all = KeyRange.Prefix(RecordKey.Prefix(service, Folders.Streams, "subscribers"));
        return await lattice
            .ScanAsync(all.From, all.To, cancellation: cancellation)
            .Select(found => Subscriber.OfAnyClass(found.Record.Text))
            .ToArrayAsync(cancellation)
            .ConfigureAwait(false);
    }

    [LoggerMessage(
        Level = LogLevel.Information,
        Message = "The stream provider '{Provider}' uses {Plan}, as the application's layout says. The options of this process have "
            + "{Wanted}. The layout follows the options once all silos have the same"
    )]
    private partial void LogPlan(string provider, QueuePlan plan, QueuePlan wanted);

    [LoggerMessage(
        Level = LogLevel.Warning,
        Message = "The change of the stream provider '{Provider}' to {Plan} is cancelled, and tried again later. Within {Seconds} s, a "
            + "silo has not acknowledged it, or saved events have not reached their queues"
    )]
    private partial void LogCancelled(string provider, QueuePlan plan, double seconds);
}
