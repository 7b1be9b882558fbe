using Lattice.Client;
using Lattice.Client.Core.Applications;
using Lattice.Grains;
using Lattice.Grains.Requests;
using Microsoft.Extensions.Logging;
using Orleans.Providers.Streams.Common;
using Orleans.Streams;

namespace Lattice.Orleans.Streams;

/// <summary>
/// Reads the events of a queue for the silo that owns it, and deletes them after their delivery. If the silo is lost, the next owner
/// begins with the first event that was not deleted.
/// </summary>
/// <remarks>
/// A restore of the cluster gives the numbers of events to other ones. So the reader rewrites its position after each read, and makes
/// every write conditional on it. While that record is unchanged, all events that were read belong to the present history. The position
/// of the first set of silos is the record <c>delivered</c>, and that of a later set is its cursor (<see cref="SubscriberCursors"/>).
/// </remarks>
/// <param name="id">Orleans' id of the queue.</param>
/// <param name="queue">Keys of the queue.</param>
/// <param name="cache">Cache from which the silo delivers the events.</param>
/// <param name="agent">Orleans' agent, which delivers them.</param>
/// <param name="streams">The provider.</param>
/// <param name="sweep">Finds the events that have not reached the queue.</param>
/// <param name="limits">Holds the publishers back.</param>
/// <param name="expiry">Keeps the events of former versions from expiring.</param>
/// <param name="logger">Logs events that could not be delivered.</param>
internal partial class StreamQueueReader(
    QueueId id,
    StreamQueue queue,
    SimpleQueueCache cache,
    IGrainContext agent,
    LatticeStreamAdapter streams,
    OutboxSweep sweep,
    QueueLimits limits,
    FormerExpiry expiry,
    ILogger<StreamQueueReader> logger
) : IQueueAdapterReceiver, IDisposable
{
    private const int MaxEventsPerRead = 128;
    private const int MaxBytesPerRead = 4 << 20;

    // Below the default limit of a cluster for the operations of a command, 128.
    private const int MaxDeletes = 100;

    // A node that has lost its peers does not learn of new events. Its clients ask the leader after this time.
    private static readonly TimeSpan LongestLocalPolling = TimeSpan.FromSeconds(2);

    // The same for a queue without events, while its watch works.
    private static readonly TimeSpan LongestIdleness = TimeSpan.FromSeconds(12);

    private readonly QueueWatch _watch = new();
    private readonly UnsettledEvents _unsettled = new();
    private readonly EventDecoder _decoder = new(streams);
    private readonly FailedEvents _failures = new(queue, streams.Layout.Options, streams.Layout.Time, logger);
    private readonly QueueGaps _gaps = new(queue);
    private SubscriberCursors? _cursors;
    private QueueAgent? _agent;
    private long _lastRead = -1;
    private long _base;

    // The position, as this reader last saw it.
    private LatticeRecord? _stored;
    private long? _polledLeader;

    // The number of the last event, and the changes that the watch had seen before it was read.
    private (long Number, long? Changes)? _end;
    private long? _changesAtLeader;
    private bool _isWatchStarted;

    // Bytes of the largest event of the last read. The next one may be as large.
    private int _largest = MaxBytesPerRead / MaxEventsPerRead;

    private TimeProvider Time => streams.Layout.Time;

    /// <summary>Exists from the first read on.</summary>
    private SubscriberCursors Cursors =>
        _cursors ??= new SubscriberCursors(queue, streams.Subscribers.ViewForReader(streams.Layout.Current), logger);

    private QueueAgent Agent => _agent ??= new QueueAgent(agent, Cursors.View, streams.Layout);

    private SetPlace Place => Cursors.View.Place;

    /// <summary>
    /// Once a subscriber class or a set has come or gone, it is unknown which subscribers have the events in the cache. The reader then
    /// does nothing more, and <see cref="StreamUpkeep"/> replaces it.
    /// </summary>
    private bool HasPresentSubscribers => Cursors.View == streams.Subscribers.ViewOf(streams.Layout.Current) && Place.IsListed;

    /// <summary>Does nothing: the first read finds out where to begin.</summary>
    public Task Initialize(TimeSpan timeout) => Task.CompletedTask;

    /// <summary>Reads the next events.</summary>
    public virtual async Task<IList<IBatchContainer>> GetQueueMessagesAsync(int maxCount, CancellationToken cancellationToken)
    {
        try
        {
            List<IBatchContainer> read = await ReadAsync(maxCount, cancellationToken).ConfigureAwait(true);
            StartWatchOnce();
            await (_agent?.PrepareAsync() ?? Task.CompletedTask).ConfigureAwait(true);
            return read;
        }
        catch (OperationCanceledException) when (cancellationToken.IsCancellationRequested)
        {
            // The queue gets another owner. Orleans would log an exception as an error.
            return [];
        }
    }

    /// <summary>Deletes delivered events. Called after the cache has dropped its oldest events.</summary>
    /// <param name="messages">Those of the dropped events that all consumers have received.</param>
    /// <param name="cancellationToken">Not used.</param>
    public virtual async Task MessagesDeliveredAsync(IList<IBatchContainer> messages, CancellationToken cancellationToken)
    {
        if (HasPresentSubscribers)
        {
            Drop(messages);
            await SettleAsync(await streams.Layout.ConnectAsync().ConfigureAwait(false)).ConfigureAwait(false);
        }
    }

    /// <summary>
    /// Deletes nothing. The cache may still have events, but Orleans has already ended their deliveries, so it cannot say which of them
    /// were delivered. The next owner delivers all of them.
    /// </summary>
    public Task Shutdown(TimeSpan timeout)
    {
        Dispose();
        return Task.CompletedTask;
    }

    public void Dispose() => _watch.Dispose();

    // Orleans 10.2 has only these overloads. Later versions bind to those with a cancellation, because they are virtual.
    Task<IList<IBatchContainer>> IQueueAdapterReceiver.GetQueueMessagesAsync(int maxCount) =>
        GetQueueMessagesAsync(maxCount, CancellationToken.None);

    Task IQueueAdapterReceiver.MessagesDeliveredAsync(IList<IBatchContainer> messages) =>
        MessagesDeliveredAsync(messages, CancellationToken.None);

    private void StartWatchOnce()
    {
        if (_end is not null && !_isWatchStarted)
        {
            _isWatchStarted = true;
            _watch.Start(agent, streams.PollingPeriod, Cursors.End, streams.Layout);
        }
    }

    private async Task<List<IBatchContainer>> ReadAsync(int maxCount, CancellationToken cancellation)
    {
        ILatticeClient lattice = await streams.Layout.ConnectAsync().ConfigureAwait(false);
        if (_cursors is null && streams.Mapper.IsRead(id, streams.Layout.Current))
        {
            // The queue's former owner may have had a subscriber class that this silo has never seen.
            await streams.Layout.GetAsync(TimeSpan.Zero, cancellation).ConfigureAwait(false);
        }

        await streams.Layout.GetAsync(cancellation).ConfigureAwait(false);
        if (!streams.Mapper.IsRead(id, streams.Layout.Current) || !HasPresentSubscribers)
        {
            return [];
        }

        // The limit is taken after the last number, so that no event of a plan is read before that plan is known here.
        long last = await FindLastAsync(lattice, cancellation).ConfigureAwait(false);
        StreamLayout layout = streams.Layout.Current;
        last = streams.Mapper.IsRead(id, layout) && !streams.Layout.IsPaused ? Math.Min(last, layout.LimitOf(queue.Number)) : 0;
        if (!Place.IsAlone && _lastRead < last)
        {
            last = await FollowOtherSetsAsync(lattice, last).ConfigureAwait(false);
        }

        await SettleAsync(lattice).ConfigureAwait(false);
        List<IBatchContainer> read = [];
        while (read.Count == 0 && _lastRead < last && _unsettled.HasRoom)
        {
            int count = (int)Math.Min(last - _lastRead, Math.Min(maxCount, Math.Clamp(MaxBytesPerRead / _largest, 1, MaxEventsPerRead)));
            LatticeRecord?[] records = await Task.WhenAll(
                    Enumerable.Range(1, count).Select(i => lattice.GetAsync(queue.KeyOf(_lastRead + i), cancellation: cancellation))
                )
                .ConfigureAwait(false);
            DecodedEvents?[] decoded = await _decoder.DecodeAsync(records, cancellation).ConfigureAwait(false);
            if (!await ConfirmAsync(lattice, _lastRead + count, records[^1]).ConfigureAwait(false))
            {
                break;
            }

            ReportMissing(records);
            if (!TryOffer(decoded, read))
            {
                break;
            }

            _largest = Math.Max(1, records.Max(record => record?.Value.Length ?? 0));
            if (count == MaxEventsPerRead && _lastRead < last && records.All(record => record is null))
            {
                _lastRead = await _gaps.FindEndAsync(lattice, _lastRead, last, cancellation).ConfigureAwait(false) - 1;
            }
        }

        return read;
    }

    /// <summary>Returns false if the queue has to wait for an update of the application: a skipped event would be lost.</summary>
    private bool TryOffer(DecodedEvents?[] records, List<IBatchContainer> offered)
    {
        foreach (DecodedEvents? next in records)
        {
            if (next is not null && StreamEvents.FormatOf(next.Record.Value) is > RecordFormat.Current and int format)
            {
                if (offered.Count == 0)
                {
                    RecordFormat.Check(format, $"The event {_lastRead + 1} of the stream queue '{queue.Name}'");
                }

                return false;
            }

            _lastRead++;

            // Null: expired, or delivered by the previous owner.
            if (next is not null)
            {
                Offer(next, offered);
            }
        }

        return true;
    }

    /// <summary>Passes the event that was just read to Orleans, unless all subscribers of this set have it already.</summary>
    private void Offer(DecodedEvents decoded, List<IBatchContainer> offered)
    {
        long token = _lastRead + _base + streams.Layout.Current.TokenOffset;
        if (streams.Layout.IsErased(decoded.Stream))
        {
            _unsettled.Delivered.Enqueue(Describe(decoded, token));
            return;
        }

        if (decoded.Events is not { } events)
        {
            SetAside(Describe(decoded, token) with { IsUnreadable = true }, decoded.Failure!);
            return;
        }

        // When a set is left alone, its agents read the stored subscriptions again.
        if (events.Change is { } change && !Place.IsAlone)
        {
            Agent.Add(events.StreamId, change);
        }

        ReadEvent read = Describe(decoded, token);
        if (events.Change is not null || read.Recipients is [])
        {
            NoteDelivered(read);
            return;
        }

        (events.Number, events.Offer) = (token, (Agent, read));
        offered.Add(events);
        _unsettled.AddCached(read);
    }

    private ReadEvent Describe(DecodedEvents decoded, long token) =>
        new(_lastRead, token, decoded.Record.Revision, decoded.Record.Value.Length)
        {
            Stream = decoded.Stream,
            Recipients = Cursors.RecipientsOf(_lastRead, decoded.Stream, StreamQueue.NumberOf(_stored)),
        };

    private void NoteDelivered(ReadEvent read)
    {
        if (!Cursors.Keeps(read))
        {
            _unsettled.Delivered.Enqueue(read);
        }
    }

    /// <summary>Logs the gap among the events after the last one that was read, if there is one.</summary>
    private void ReportMissing(LatticeRecord?[] records)
    {
        int delivered = (int)Math.Clamp(StreamQueue.NumberOf(_stored) - _lastRead, 0, records.Length);
        if (Place.IsFirst && Array.IndexOf(records, null, delivered) is >= 0 and var first)
        {
            LogMissing(queue.Name, _lastRead + first + 1);
        }
    }

    /// <summary>
    /// Returns the number of the last event for this set. Without a watch, mostly the nearest replica answers from its memory.
    /// </summary>
    private async Task<long> FindLastAsync(ILatticeClient lattice, CancellationToken cancellation)
    {
        long? changes = _watch.Changes;
        bool isIdle = changes is not null && changes == _changesAtLeader && _lastRead == _end?.Number && _unsettled.IsEmpty;
        bool asksLeader = _polledLeader is not { } at || Time.GetElapsedTime(at) > (isIdle ? LongestIdleness : LongestLocalPolling);
        if (asksLeader)
        {
            await SynchronizeAsync(lattice).ConfigureAwait(false);
            await LookAfterQueueAsync(lattice, cancellation).ConfigureAwait(false);
            (_polledLeader, _changesAtLeader) = (Time.GetTimestamp(), changes);
        }

        if (asksLeader || changes is null || changes != _end?.Changes)
        {
            ReadConsistency consistency = asksLeader || changes is not null ? ReadConsistency.Linearizable : ReadConsistency.Local;
            _end = (StreamQueue.NumberOf(await lattice.GetAsync(Cursors.End, consistency, cancellation).ConfigureAwait(false)), changes);
        }

        return _end.Value.Number;
    }

    private async Task LookAfterQueueAsync(ILatticeClient lattice, CancellationToken cancellation)
    {
        // Another set might set the event aside again, and so on without end.
        if (Place.IsAlone)
        {
            await _failures.RedeliverReadableAsync(lattice, _decoder, cancellation).ConfigureAwait(false);
        }

        if (Place.IsFirst)
        {
            sweep.StartIfDue(lattice);
            expiry.StartIfDue(lattice);
            limits.StartIfDue(lattice, Cursors.HasAny);
        }
    }

    /// <summary>
    /// Other sets change cursors without this reader's position. The cursors are read after the end, so none is missing for its events.
    /// </summary>
    /// <returns>The number of the last event that may be read now.</returns>
    private async Task<long> FollowOtherSetsAsync(ILatticeClient lattice, long end)
    {
        await Cursors.ReloadAsync(lattice, _lastRead).ConfigureAwait(false);
        if (Cursors.NeedsRestart)
        {
            await SynchronizeAsync(lattice).ConfigureAwait(false);
        }

        return Cursors.LimitTo(end);
    }

    /// <summary>Finds out where to continue, if another reader or a restore has changed the position or a cursor.</summary>
    private async Task SynchronizeAsync(ILatticeClient lattice)
    {
        LatticeRecord? stored = await Cursors.ReadPositionAsync(lattice).ConfigureAwait(false);
        if (_lastRead >= 0 && stored?.Revision == _stored?.Revision && !Cursors.NeedsRestart)
        {
            return;
        }

        long delivered = StreamQueue.NumberOf(stored);
        await Cursors.ReloadAsync(lattice, _lastRead).ConfigureAwait(false);
        if (
            !Cursors.NeedsRestart
            && delivered >= StreamQueue.NumberOf(_stored)
            && await IsNewestEventKeptAsync(lattice).ConfigureAwait(false)
        )
        {
            _stored = stored;
            return;
        }

        long start = Cursors.StartAt(delivered);
        long storedBase = StreamQueue.NumberOf(await lattice.GetAsync(queue.Base).ConfigureAwait(false));
        long nextBase = Math.Max(storedBase, _lastRead + _base - start);
        if (nextBase > storedBase)
        {
            await lattice.PutAsync(queue.Base, StreamQueue.EncodeNumber(nextBase)).ConfigureAwait(false);
        }

        // The events in the cache are still delivered, but their numbers no longer say which records to delete.
        _unsettled.Clear();
        _gaps.Forget();
        Cursors.Restart();
        (_stored, _lastRead, _base) = (stored, start, nextBase);
    }

    private async Task<bool> IsNewestEventKeptAsync(ILatticeClient lattice) =>
        _unsettled.Find(_lastRead) is { } newest
        && (await lattice.GetAsync(queue.KeyOf(newest.Number)).ConfigureAwait(false))?.Revision == newest.Revision;

    /// <summary>Returns false if the events up to a number may be of another history than those before.</summary>
    private async Task<bool> ConfirmAsync(ILatticeClient lattice, long number, LatticeRecord? record)
    {
        Condition isKept = StreamQueue.IsUnchanged(queue.KeyOf(number), record);
        CommandResult? result = await StoreAsync(lattice, 0, [isKept], [Operation.Get(Cursors.End)]).ConfigureAwait(false);
        return StreamQueue.NumberOf(result?.Records[0]) >= number;
    }

    /// <summary>Executes a command that also writes the position, which never decreases. Null: a condition failed.</summary>
    private async Task<CommandResult?> StoreAsync(ILatticeClient lattice, long delivered, Condition[] conditions, Operation[] operations)
    {
        byte[] value = StreamQueue.EncodeNumber(Math.Max(delivered, StreamQueue.NumberOf(_stored)));
        var command = new Command(
            [StreamQueue.IsUnchanged(Cursors.Position, _stored), .. conditions],
            [.. operations, Operation.Put(Cursors.Position, value)]
        );
        CommandResult result = await lattice.ExecuteAsync(command).ConfigureAwait(false);
        if (result.Status != CommandStatus.Done)
        {
            await SynchronizeAsync(lattice).ConfigureAwait(false);
            return null;
        }

        _stored = new LatticeRecord(value, result.Revision, ExpiresAt: null);
        return result;
    }

    /// <summary>An unreadable event must not block the queue. It is no loss if an earlier set has given it to all classes.</summary>
    private void SetAside(ReadEvent unreadable, Exception reason)
    {
        if (unreadable.Recipients?.All(SubscriberNames.IsSet) == true)
        {
            NoteDelivered(unreadable);
            return;
        }

        // Failed events are moved before the position passes them.
        LogUnreadable(_lastRead, queue.Name, reason);
        unreadable.Error = DeliveryError.Of(reason, Time.GetUtcNow(), unreadable.Stream.ToString(), subscriber: null);
        _unsettled.Failed.Enqueue(unreadable);
    }

    private void Drop(IList<IBatchContainer> delivered)
    {
        HashSet<long> tokens = [.. delivered.Select(events => events.SequenceToken.SequenceNumber)];
        foreach (ReadEvent dropped in _unsettled.TakeDropped(remaining: cache.Size))
        {
            if (tokens.Contains(dropped.Token))
            {
                NoteDelivered(dropped);
            }
            else
            {
                _unsettled.Failed.Enqueue(dropped);
            }
        }
    }

    /// <summary>
    /// Moves failed events, deletes delivered ones, and stores where the next owner begins. After an exception, the next call continues.
    /// </summary>
    private async Task SettleAsync(ILatticeClient lattice)
    {
        // A set that this copy of the layout lacks begins to work only after the lease. So it needs none of the events that were read.
        await streams.Layout.GetAsync(SetMembership.Lease, CancellationToken.None).ConfigureAwait(false);
        if (!HasPresentSubscribers)
        {
            return;
        }

        while (_unsettled.Failed.TryPeek(out ReadEvent? failed))
        {
            bool isKept = !Place.IsAlone && Cursors.Keeps(failed);
            await _failures.MoveAsync(lattice, failed, isKept, mayRepeat: Place.IsFirst).ConfigureAwait(false);
            _unsettled.Failed.Dequeue();
        }

        long first = _unsettled.OldestCached is { } oldest ? oldest.Number - 1 : _lastRead;
        var cursors = Cursors.ChangesAt(first, StreamQueue.NumberOf(_stored));
        while (first > StreamQueue.NumberOf(_stored) || _unsettled.Delivered.Count > 0 || cursors.Length > 0)
        {
            // The position moves with the last command, when the cursors are stored and the events deleted.
            var written = cursors[..Math.Min(cursors.Length, MaxDeletes)];
            Operation[] deletes =
            [
                .. _unsettled.Delivered.Take(MaxDeletes - written.Length).Select(read => Operation.Delete(queue.KeyOf(read.Number))),
            ];
            bool isLast = deletes.Length == _unsettled.Delivered.Count && written.Length == cursors.Length;
            if (
                await StoreAsync(lattice, isLast ? first : 0, [], [.. deletes, .. written.Select(Cursors.Write)]).ConfigureAwait(false)
                is null
            )
            {
                return;
            }

            Cursors.NoteStored(written);
            cursors = cursors[written.Length..];
            for (int i = 0; i < deletes.Length; i++)
            {
                _unsettled.Delivered.Dequeue();
            }
        }
    }

    [LoggerMessage(
        Level = LogLevel.Error,
        Message = "The event {Number} of the stream queue '{Queue}' cannot be read by this version of the application. It is kept as a "
            + "dead letter, and delivered as soon as a silo that can read it owns the queue"
    )]
    private partial void LogUnreadable(long number, string queue, Exception exception);

    [LoggerMessage(
        Level = LogLevel.Warning,
        Message = "The stream queue '{Queue}' lacks event {Number}, and perhaps later ones. Unless a restore, an erasure or the queue's "
            + "former owner has removed them, they have expired undelivered after the Retention of their publisher"
    )]
    private partial void LogMissing(string queue, long number);
}
