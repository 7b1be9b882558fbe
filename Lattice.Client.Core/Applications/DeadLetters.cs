using Lattice.Grains.Requests;

namespace Lattice.Client.Core.Applications;

/// <summary>The events of a queue that could not be delivered. They do not expire, also after they have returned to the queue.</summary>
internal sealed class DeadLetters(ILatticeClient lattice, StreamQueue queue)
{
    // Each conflict means that a publisher has appended events.
    private const int MaxConflicts = 1000;

    /// <summary>Returns the records without their values.</summary>
    public IAsyncEnumerable<ScannedRecord> ListAsync(CancellationToken cancellation) =>
        lattice.ScanAsync(queue.DeadLetters, KeyRange.Prefix(queue.DeadLetters).To, keysOnly: true, cancellation: cancellation);

    /// <summary>Appends the present dead letters to the queue, and returns their number.</summary>
    public Task<int> RedeliverAsync(CancellationToken cancellation) => ForEachAsync(key => RedeliverAsync(key, cancellation), cancellation);

    /// <summary>Deletes the present dead letters, and returns their number.</summary>
    public Task<int> DiscardAsync(CancellationToken cancellation) => ForEachAsync(key => DiscardAsync(key, cancellation), cancellation);

    /// <summary>Returns false if another process has moved or deleted the dead letter.</summary>
    public async Task<bool> RedeliverAsync(ReadOnlyMemory<byte> key, CancellationToken cancellation) =>
        await lattice.GetAsync(key, cancellation: cancellation).ConfigureAwait(false) is { } letter
        && await MoveToEndAsync(
                key,
                letter,
                next => [Operation.Put(queue.KeyOf(next), letter.Value), Operation.Delete(key), DeleteError(key)],
                cancellation
            )
            .ConfigureAwait(false);

    /// <summary>Gives the event of a record the next number of the queue. Returns false if the record has changed.</summary>
    /// <param name="key">Key of the record.</param>
    /// <param name="record">The record as it was read.</param>
    /// <param name="store">Returns the operations that store the event with a number, and may delete the record.</param>
    /// <param name="cancellation">Ends the wait.</param>
    public async Task<bool> MoveToEndAsync(
        ReadOnlyMemory<byte> key,
        LatticeRecord record,
        Func<long, Operation[]> store,
        CancellationToken cancellation
    )
    {
        LatticeRecord? last = await lattice.GetAsync(queue.Last, cancellation: cancellation).ConfigureAwait(false);
        for (int conflicts = 0; conflicts < MaxConflicts; conflicts++)
        {
            long next = StreamQueue.NumberOf(last) + 1;
            var move = new Command(
                [Condition.HasRevision(key, record.Revision), StreamQueue.IsUnchanged(queue.Last, last)],
                [Operation.Put(queue.Last, StreamQueue.EncodeNumber(next)), .. store(next)]
            );
            CommandResult result = await lattice.ExecuteAsync(move, cancellation).ConfigureAwait(false);
            if (result.Status == CommandStatus.Done || !result.Held[0])
            {
                return result.Status == CommandStatus.Done;
            }

            last = result.Records[1];
        }

        throw new LatticeOverloadedException($"Publishers keep the stream queue '{queue.Name}' too busy to move an event. Try again.");
    }

    private Operation DeleteError(ReadOnlyMemory<byte> letter) => Operation.Delete(queue.ErrorOf(letter.Span));

    private async Task<bool> DiscardAsync(ReadOnlyMemory<byte> key, CancellationToken cancellation)
    {
        var discard = new Command([Condition.Exists(key)], [Operation.Delete(key), DeleteError(key)]);
        return (await lattice.ExecuteAsync(discard, cancellation).ConfigureAwait(false)).Status == CommandStatus.Done;
    }

    /// <summary>The keys are listed first, so that an event that fails again meanwhile is not handled twice.</summary>
    private async Task<int> ForEachAsync(Func<ReadOnlyMemory<byte>, Task<bool>> handle, CancellationToken cancellation)
    {
        int handled = 0;
        foreach (
            byte[] key in await ListAsync(cancellation).Select(found => found.Key.ToArray()).ToListAsync(cancellation).ConfigureAwait(false)
        )
        {
            handled += await handle(key).ConfigureAwait(false) ? 1 : 0;
        }

        return handled;
    }
}
