using System.Diagnostics;
using Lattice.Client;
using Lattice.Grains;
using Lattice.Grains.Requests;
using Lattice.Orleans.Connections;
using Microsoft.Extensions.Logging;
using Orleans.Providers.Streams.Common;
using Orleans.Serialization;
using Orleans.Streams;

namespace Lattice.Orleans.Streams;

/// <summary>
/// Reads the events of a queue for the silo that owns it, and deletes them after their delivery. If the silo is lost, the next owner
/// begins with the first event that was not deleted.
/// </summary>
/// <param name="queue">Keys of the queue.</param>
/// <param name="cache">Cache from which the silo delivers the events.</param>
/// <param name="options">Options of the provider.</param>
/// <param name="clients">The clients.</param>
/// <param name="serializer">Decodes events.</param>
/// <param name="logger">Logs events that could not be delivered.</param>
internal sealed partial class StreamQueueReader(
    StreamQueue queue,
    SimpleQueueCache cache,
    LatticeStreamOptions options,
    ProviderClients clients,
    Serializer<StreamEvents> serializer,
    ILogger<StreamQueueReader> logger
) : IQueueAdapterReceiver
{
    private const int MaxEventsPerRead = 128;
    private const int MaxBytesPerRead = 4 << 20;

    // The cache itself only limits the number of events.
    private const int MaxCachedBytes = 64 << 20;

    // Below the default limit of a cluster for the operations of a command, 128.
    private const int MaxDeletes = 100;

    // A node that has lost its peers does not learn of new events. Its clients ask the leader after this time.
    private static readonly TimeSpan LongestLocalPolling = TimeSpan.FromSeconds(2);

    // Events in the cache, in the order of their numbers.
    private readonly Queue<(long Number, int Bytes)> _cached = new();
    private readonly Queue<long> _failed = new();
    private readonly Queue<long> _delivered = new();
    private long _lastRead = -1;
    private long _stored;
    private long _polledLeader;
    private int _cachedBytes;

    // Bytes of the largest event of the last read. The next one may be as large.
    private int _largest = MaxBytesPerRead / MaxEventsPerRead;

    /// <summary>Does nothing: the first read finds out where to begin.</summary>
    public Task Initialize(TimeSpan timeout) => Task.CompletedTask;

    /// <summary>Reads the next events.</summary>
    public async Task<IList<IBatchContainer>> GetQueueMessagesAsync(int maxCount, CancellationToken cancellationToken)
    {
        try
        {
            return await ReadAsync(maxCount, cancellationToken).ConfigureAwait(false);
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
    public async Task MessagesDeliveredAsync(IList<IBatchContainer> messages, CancellationToken cancellationToken)
    {
        Drop(messages);
        await SettleAsync(await clients.GetAsync(options).ConfigureAwait(false)).ConfigureAwait(false);
    }

    /// <summary>
    /// Does nothing. The cache may still have events, but Orleans has already ended their deliveries, so it cannot say which of them were
    /// delivered. The next owner delivers all of them.
    /// </summary>
    public Task Shutdown(TimeSpan timeout) => Task.CompletedTask;

    // Overloads without cancellation.
    Task<IList<IBatchContainer>> IQueueAdapterReceiver.GetQueueMessagesAsync(int maxCount) =>
        GetQueueMessagesAsync(maxCount, CancellationToken.None);

    Task IQueueAdapterReceiver.MessagesDeliveredAsync(IList<IBatchContainer> messages) =>
        MessagesDeliveredAsync(messages, CancellationToken.None);

    private async Task<List<IBatchContainer>> ReadAsync(int maxCount, CancellationToken cancellation)
    {
        ILatticeClient lattice = await clients.GetAsync(options).ConfigureAwait(false);
        if (_lastRead < 0)
        {
            LatticeRecord? delivered = await lattice.GetAsync(queue.Delivered, cancellation: cancellation).ConfigureAwait(false);
            _lastRead = _stored = StreamQueue.NumberOf(delivered);
        }

        await SettleAsync(lattice).ConfigureAwait(false);
        long last = await FindLastAsync(lattice, cancellation).ConfigureAwait(false);
        List<IBatchContainer> read = [];
        while (read.Count == 0 && _lastRead < last && _cachedBytes < MaxCachedBytes)
        {
            int count = (int)Math.Min(last - _lastRead, Math.Min(maxCount, Math.Clamp(MaxBytesPerRead / _largest, 1, MaxEventsPerRead)));
            LatticeRecord?[] records = await Task.WhenAll(
                    Enumerable.Range(1, count).Select(i => lattice.GetAsync(queue.KeyOf(_lastRead + i), cancellation: cancellation))
                )
                .ConfigureAwait(false);
            foreach (LatticeRecord? record in records)
            {
                // The queue waits for an update of the application: a skipped event would be lost.
                if (record is not null && StreamEvents.FormatOf(record.Value) is > RecordFormat.Current and int format)
                {
                    if (read.Count == 0)
                    {
                        RecordFormat.Check(format, $"The event {_lastRead + 1} of the stream queue '{queue.Name}'");
                    }

                    return read;
                }

                _lastRead++;

                // Null: expired, or delivered by the previous owner.
                if (record is not null && Decode(record) is { } events)
                {
                    read.Add(events);
                    _cached.Enqueue((_lastRead, record.Value.Length));
                    _cachedBytes += record.Value.Length;
                }
            }

            _largest = Math.Max(1, records.Max(record => record?.Value.Length ?? 0));
        }

        return read;
    }

    /// <summary>
    /// Returns the number of the last event. Mostly the nearest replica answers from its memory, so polling an idle queue is cheap.
    /// </summary>
    private async Task<long> FindLastAsync(ILatticeClient lattice, CancellationToken cancellation)
    {
        bool asksLeader = _polledLeader == 0 || Stopwatch.GetElapsedTime(_polledLeader) > LongestLocalPolling;
        LatticeRecord? last = await lattice
            .GetAsync(queue.Last, asksLeader ? ReadConsistency.Linearizable : ReadConsistency.Local, cancellation)
            .ConfigureAwait(false);
        if (asksLeader)
        {
            _polledLeader = Stopwatch.GetTimestamp();
        }

        return StreamQueue.NumberOf(last);
    }

    private StreamEvents? Decode(LatticeRecord record)
    {
        try
        {
            return StreamEvents.Decode(record.Value, _lastRead, serializer);
        }
        catch (Exception e)
        {
            // It must not block the queue.
            LogUnreadable(_lastRead, queue.Name, options.Retention, e);
            return null;
        }
    }

    private void Drop(IList<IBatchContainer> delivered)
    {
        HashSet<long> numbers = [.. delivered.Select(events => events.SequenceToken.SequenceNumber)];
        while (_cached.Count > cache.Size)
        {
            (long number, int bytes) = _cached.Dequeue();
            _cachedBytes -= bytes;
            (numbers.Contains(number) ? _delivered : _failed).Enqueue(number);
        }
    }

    /// <summary>
    /// Moves failed events to the end of the queue, deletes delivered ones, and stores where the next owner begins. After an exception, the
    /// next call continues.
    /// </summary>
    private async Task SettleAsync(ILatticeClient lattice)
    {
        while (_failed.TryPeek(out long failed))
        {
            await MoveToEndAsync(lattice, failed).ConfigureAwait(false);
            _failed.Dequeue();
        }

        long first = _cached.TryPeek(out (long Number, int Bytes) oldest) ? oldest.Number - 1 : _lastRead;
        while (first > _stored)
        {
            long[] deleted = [.. _delivered.Take(MaxDeletes)];
            bool isLast = deleted.Length == _delivered.Count;
            List<Operation> operations = [.. deleted.Select(number => Operation.Delete(queue.KeyOf(number)))];
            if (isLast)
            {
                operations.Add(Operation.Put(queue.Delivered, StreamQueue.EncodeNumber(first)));
            }

            await lattice.ExecuteAsync(new Command([], operations)).ConfigureAwait(false);
            for (int i = 0; i < deleted.Length; i++)
            {
                _delivered.Dequeue();
            }

            _stored = isLast ? first : _stored;
        }
    }

    private async Task MoveToEndAsync(ILatticeClient lattice, long number)
    {
        byte[] key = queue.KeyOf(number);
        while (
            await lattice.GetAsync(key).ConfigureAwait(false) is { } failed
            && await lattice.GetAsync(queue.Last).ConfigureAwait(false) is { } last
        )
        {
            long next = StreamQueue.NumberOf(last) + 1;
            TimeSpan? left = failed.ExpiresAt - DateTimeOffset.UtcNow;
            if (left <= TimeSpan.FromMilliseconds(1))
            {
                return;
            }

            var move = new Command(
                [Condition.HasRevision(queue.Last, last.Revision)],
                [
                    Operation.Put(queue.Last, StreamQueue.EncodeNumber(next)),
                    Operation.Put(queue.KeyOf(next), failed.Value, left),
                    Operation.Delete(key),
                ]
            );
            if ((await lattice.ExecuteAsync(move).ConfigureAwait(false)).Status == CommandStatus.Done)
            {
                LogMoved(number, queue.Name, next);
                return;
            }
        }
    }

    [LoggerMessage(
        Level = LogLevel.Error,
        Message = "The event {Number} of the stream queue '{Queue}' cannot be read and is skipped. Its record remains for "
            + "{Retention} after it was published"
    )]
    private partial void LogUnreadable(long number, string queue, TimeSpan retention, Exception exception);

    [LoggerMessage(
        Level = LogLevel.Warning,
        Message = "The event {Number} of the stream queue '{Queue}' could not be delivered. It will be delivered again as event {Next}"
    )]
    private partial void LogMoved(long number, string queue, long next);
}
