using Lattice.Client;
using Lattice.Client.Core.Applications;
using Lattice.Grains.Requests;
using Microsoft.Extensions.Logging;

namespace Lattice.Orleans.Streams;

/// <summary>
/// Moves the events of a queue that a subscriber has rejected, or that a silo cannot read: to the end of the queue, to the dead letters,
/// and back.
/// </summary>
internal sealed partial class FailedEvents(StreamQueue queue, LatticeStreamOptions options, TimeProvider time, ILogger logger)
{
    // Keeps a reader from pausing for long.
    private const int MaxExamined = 256;

    // A delivery that succeeds does not delete the count of failed attempts.
    private static readonly TimeSpan AttemptsTimeToLive = TimeSpan.FromDays(7);

    // This process cannot read the waiting events before this key either.
    private byte[] _examined = queue.Unreadable;

    /// <summary>Moves an event, unless it has expired or another reader has moved it.</summary>
    /// <param name="lattice">The client.</param>
    /// <param name="failed">The event.</param>
    /// <param name="isKept">Whether it also stays in its place, for the subscribers of another set of silos.</param>
    /// <param name="mayRepeat">
    /// Whether it may go to the end of the queue. Only the first set does that, or each attempt of one set would cause more in the others.
    /// </param>
    public async Task MoveAsync(ILatticeClient lattice, ReadEvent failed, bool isKept, bool mayRepeat)
    {
        (byte[] key, byte[] counter) = (queue.KeyOf(failed.Number), queue.AttemptsOf(failed.Number));
        if (await lattice.GetAsync(key).ConfigureAwait(false) is not { } record || record.Revision != failed.Revision)
        {
            return;
        }

        long attempts = StreamQueue.NumberOf(await lattice.GetAsync(counter).ConfigureAwait(false)) + 1;
        Operation[] removal = isKept ? [Operation.Delete(counter)] : [Operation.Delete(key), Operation.Delete(counter)];
        if (failed.IsUnreadable || !mayRepeat || attempts >= options.MaxDeliveryAttempts)
        {
            byte[] letter = queue.DeadLetterOf(failed.Token, failed.IsUnreadable);
            DeliveryError error = failed.Error ?? new DeliveryError(time.GetUtcNow(), failed.Stream.ToString(), null, null);
            var bury = new Command(
                [Condition.HasRevision(key, record.Revision)],
                [Operation.Put(letter, record.Value), Operation.Put(queue.ErrorOf(letter), error.Encode()), .. removal]
            );
            if ((await lattice.ExecuteAsync(bury).ConfigureAwait(false)).Status == CommandStatus.Done && !failed.IsUnreadable)
            {
                LogDead(failed.Token, queue.Name, attempts);
            }
        }
        else if (await new DeadLetters(lattice, queue).MoveToEndAsync(key, record, Store, CancellationToken.None).ConfigureAwait(false))
        {
            LogMoved(failed.Token, queue.Name);
        }

        Operation[] Store(long next) =>
            [
                Operation.Put(queue.KeyOf(next), record.Value, TimeLeftOf(record)),
                Operation.Put(queue.AttemptsOf(next), StreamQueue.EncodeNumber(attempts), AttemptsTimeToLive),
                .. removal,
            ];
    }

    /// <summary>Appends the next of the events that have waited for a version that can read them.</summary>
    public async Task RedeliverReadableAsync(ILatticeClient lattice, EventDecoder decoder, CancellationToken cancellation)
    {
        IAsyncEnumerable<ScannedRecord> waiting = lattice.ScanAsync(
            _examined,
            KeyRange.Prefix(queue.Unreadable).To,
            cancellation: cancellation
        );
        await foreach (ScannedRecord found in waiting.Take(MaxExamined).ConfigureAwait(false))
        {
            if (await decoder.CanReadAsync(found.Record, cancellation).ConfigureAwait(false))
            {
                await new DeadLetters(lattice, queue).RedeliverAsync(found.Key, cancellation).ConfigureAwait(false);
            }
            else
            {
                _examined = [.. found.Key.Span, 0];
            }
        }
    }

    /// <summary>At least a second, because this process may have another clock than the cluster.</summary>
    private TimeSpan? TimeLeftOf(LatticeRecord record) =>
        record.ExpiresAt - time.GetUtcNow() is { } left ? TimeSpan.FromTicks(Math.Max(left.Ticks, TimeSpan.TicksPerSecond)) : null;

    [LoggerMessage(
        Level = LogLevel.Warning,
        Message = "The event {Number} of the stream queue '{Queue}' could not be delivered. It goes to the end of the queue"
    )]
    private partial void LogMoved(long number, string queue);

    [LoggerMessage(
        Level = LogLevel.Error,
        Message = "The event {Number} of the stream queue '{Queue}' could not be delivered in {Attempts} attempts. It is kept as a dead "
            + "letter. Correct the subscriber, then run 'lattice applications redeliver', or call RedeliverLatticeDeadLettersAsync"
    )]
    private partial void LogDead(long number, string queue, long attempts);
}
