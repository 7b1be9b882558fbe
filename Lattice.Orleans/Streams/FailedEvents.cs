using Lattice.Client;
using Lattice.Grains.Requests;
using Microsoft.Extensions.Logging;

namespace Lattice.Orleans.Streams;

/// <summary>
/// Moves the events of a queue that a subscriber has rejected, or that a silo cannot read: to the end of the queue, to the dead letters,
/// and back.
/// </summary>
internal sealed partial class FailedEvents(StreamQueue queue, LatticeStreamOptions options, ILogger logger)
{
    // Keeps a reader from pausing for long.
    private const int MaxExamined = 256;

    // The waiting events before this key cannot be delivered by this process either, as long as the subscribers stay the same.
    private byte[] _examined = queue.Unreadable;
    private object? _examinedWith;

    /// <summary>Moves an event, unless it has expired or another reader has moved it.</summary>
    public async Task MoveAsync(ILatticeClient lattice, ReadEvent failed)
    {
        (byte[] key, byte[] counter) = (queue.KeyOf(failed.Number), queue.AttemptsOf(failed.Number));
        while (await lattice.GetAsync(key).ConfigureAwait(false) is { } record && record.Revision == failed.Revision)
        {
            long attempts = StreamQueue.NumberOf(await lattice.GetAsync(counter).ConfigureAwait(false)) + 1;
            var unchanged = Condition.HasRevision(key, record.Revision);
            Operation[] removal = [Operation.Delete(key), Operation.Delete(counter)];
            if (failed.IsUnreadable || attempts >= options.MaxDeliveryAttempts)
            {
                var bury = Operation.Put(queue.DeadLetterOf(failed.Token, failed.IsUnreadable), record.Value, options.Retention);
                CommandResult result = await lattice.ExecuteAsync(new Command([unchanged], [bury, .. removal])).ConfigureAwait(false);
                if (result.Status == CommandStatus.Done && !failed.IsUnreadable)
                {
                    LogDead(failed.Token, queue.Name, attempts, options.Retention);
                }
            }
            else if (await TryAppendAsync(lattice, record, attempts, unchanged, removal).ConfigureAwait(false))
            {
                LogMoved(failed.Token, queue.Name);
            }
        }
    }

    /// <summary>Appends the present dead letters to the queue, and returns their number.</summary>
    public async Task<int> RedeliverAsync(ILatticeClient lattice, CancellationToken cancellation)
    {
        // Listed first, so that an event that fails again meanwhile is not appended twice.
        List<ReadOnlyMemory<byte>> keys = await lattice
            .ScanAsync(queue.DeadLetters, KeyRange.Prefix(queue.DeadLetters).To, cancellation: cancellation)
            .Select(dead => (ReadOnlyMemory<byte>)dead.Key.ToArray())
            .ToListAsync(cancellation)
            .ConfigureAwait(false);
        int count = 0;
        foreach (ReadOnlyMemory<byte> key in keys)
        {
            count += await RedeliverAsync(lattice, key, cancellation).ConfigureAwait(false) ? 1 : 0;
        }

        return count;
    }

    /// <summary>Appends the next of the events that have waited for a subscriber, or for a version that can read them.</summary>
    public async Task RedeliverWaitingAsync(
        ILatticeClient lattice,
        Func<LatticeRecord, bool> canDeliver,
        object subscribers,
        CancellationToken cancellation
    )
    {
        if (subscribers != _examinedWith)
        {
            (_examined, _examinedWith) = (queue.Unreadable, subscribers);
        }

        IAsyncEnumerable<ScannedRecord> waiting = lattice.ScanAsync(
            _examined,
            KeyRange.Prefix(queue.Unreadable).To,
            cancellation: cancellation
        );
        await foreach (ScannedRecord found in waiting.Take(MaxExamined).ConfigureAwait(false))
        {
            if (canDeliver(found.Record))
            {
                await RedeliverAsync(lattice, found.Key, cancellation).ConfigureAwait(false);
            }
            else
            {
                _examined = [.. found.Key.Span, 0];
            }
        }
    }

    /// <summary>Returns false if the dead letter has expired, or another process has moved it.</summary>
    private async Task<bool> RedeliverAsync(ILatticeClient lattice, ReadOnlyMemory<byte> key, CancellationToken cancellation)
    {
        while (await lattice.GetAsync(key, cancellation: cancellation).ConfigureAwait(false) is { } record)
        {
            var unchanged = Condition.HasRevision(key, record.Revision);
            if (await TryAppendAsync(lattice, record, 0, unchanged, [Operation.Delete(key)]).ConfigureAwait(false))
            {
                return true;
            }
        }

        return false;
    }

    private async Task<bool> TryAppendAsync(
        ILatticeClient lattice,
        LatticeRecord record,
        long attempts,
        Condition unchanged,
        Operation[] removal
    )
    {
        LatticeRecord? last = await lattice.GetAsync(queue.Last).ConfigureAwait(false);
        long next = StreamQueue.NumberOf(last) + 1;

        // Bounded, because this process may have another clock than the cluster.
        TimeSpan left = (record.ExpiresAt - DateTimeOffset.UtcNow) ?? options.Retention;
        left = TimeSpan.FromTicks(Math.Max(left.Ticks, TimeSpan.TicksPerSecond));
        Operation[] counter = attempts == 0 ? [] : [Operation.Put(queue.AttemptsOf(next), StreamQueue.EncodeNumber(attempts), left)];
        var append = new Command(
            [unchanged, StreamQueue.IsUnchanged(queue.Last, last)],
            [
                Operation.Put(queue.Last, StreamQueue.EncodeNumber(next)),
                Operation.Put(queue.KeyOf(next), record.Value, left),
                .. counter,
                .. removal,
            ]
        );
        return (await lattice.ExecuteAsync(append).ConfigureAwait(false)).Status == CommandStatus.Done;
    }

    [LoggerMessage(
        Level = LogLevel.Warning,
        Message = "The event {Number} of the stream queue '{Queue}' could not be delivered. It goes to the end of the queue"
    )]
    private partial void LogMoved(long number, string queue);

    [LoggerMessage(
        Level = LogLevel.Error,
        Message = "The event {Number} of the stream queue '{Queue}' could not be delivered in {Attempts} attempts. It is kept as a dead "
            + "letter for {Retention}. Correct the subscriber, then call RedeliverLatticeDeadLettersAsync"
    )]
    private partial void LogDead(long number, string queue, long attempts, TimeSpan retention);
}
