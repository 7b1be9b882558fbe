using System.Collections.Concurrent;
using System.Runtime.CompilerServices;
using Lattice.Client.Core.Applications;
using Lattice.Grains.Requests;

namespace Lattice.Client.Core.Erasures;

/// <summary>A record with erased data.</summary>
/// <param name="Key">Its key.</param>
/// <param name="Owner">Whose record it is.</param>
/// <param name="IsShared">Whether it has the subscriptions of a stream that stays.</param>
internal sealed record ErasedRecord(ReadOnlyMemory<byte> Key, RecordOwner Owner, bool IsShared)
{
    /// <summary>Of a record with subscriptions: all their grains.</summary>
    public string[] Subscribers { get; init; } = [];
}

/// <summary>Finds and removes the records of erased grains and streams, without their classes.</summary>
/// <param name="client">The client.</param>
/// <param name="service">Service id of the application.</param>
/// <param name="erased">What is erased.</param>
/// <param name="ofGrains">The ranges of the grains' states, journals and transactional states. Null: all such keys are read.</param>
internal sealed class ErasureSweep(ILatticeClient client, string service, ErasedData erased, KeyRange[]? ofGrains)
{
    // Each conflict means that another subscription has begun or ended.
    private const int MaxConflicts = 100;
    private const int ParallelDeletes = 256;

    private readonly StateParts _parts = new(RecordKey.Prefix(service, Folders.StateParts));

    public IAsyncEnumerable<ErasedRecord> FindAsync(CancellationToken cancellation)
    {
        IEnumerable<KeyRange> byKeys = (ofGrains ?? Folders.OfGrains.Select(RangeOf)).Concat(
            ((string[])[Folders.StateParts, Folders.Durable, Folders.Reminders]).Select(RangeOf)
        );
        IEnumerable<KeyRange> byValues = ((string[])[Folders.Indexes, Folders.UniqueIndexes, Folders.Streams, Folders.Moved]).Select(
            RangeOf
        );
        return FindAsync(byKeys, keysOnly: true, cancellation)
            .Concat(FindAsync(byValues, keysOnly: false, cancellation))
            .Concat(FindSubscriptionsAsync(cancellation));
    }

    /// <summary>Returns the number of the deleted records of each kind. Shared records are changed, and do not count.</summary>
    public async Task<IReadOnlyDictionary<OwnedKind, long>> RemoveAsync(CancellationToken cancellation)
    {
        var removed = new ConcurrentDictionary<OwnedKind, long>();
        var options = new ParallelOptions { MaxDegreeOfParallelism = ParallelDeletes, CancellationToken = cancellation };
        await Parallel.ForEachAsync(FindAsync(cancellation), options, RemoveOneAsync).ConfigureAwait(false);

        // A silo may have moved an event to a key that the scan had passed.
        await Parallel
            .ForEachAsync(FindAsync([RangeOf(Folders.Streams)], keysOnly: false, cancellation), options, RemoveOneAsync)
            .ConfigureAwait(false);
        return removed;

        async ValueTask RemoveOneAsync(ErasedRecord found, CancellationToken token)
        {
            if (found.IsShared)
            {
                await UnsubscribeAsync(found.Key.ToArray(), token).ConfigureAwait(false);
            }
            else if (await client.DeleteUncheckedAsync(found.Key, token).ConfigureAwait(false))
            {
                removed.AddOrUpdate(found.Owner.Kind, 1, static (_, before) => before + 1);
            }
        }
    }

    /// <summary>Call it only if no silo runs. Without its entry, an active grain could be activated again.</summary>
    public async Task RemoveActivationsAsync(CancellationToken cancellation)
    {
        await foreach (ErasedRecord found in FindAsync([RangeOf(Folders.Directory)], keysOnly: true, cancellation).ConfigureAwait(false))
        {
            await client.DeleteAsync(found.Key, cancellation).ConfigureAwait(false);
        }
    }

    private KeyRange RangeOf(string folder) => KeyRange.Prefix(RecordKey.Prefix(service, folder));

    private IAsyncEnumerable<ErasedRecord> FindAsync(IEnumerable<KeyRange> ranges, bool keysOnly, CancellationToken cancellation) =>
        from range in ranges.ToAsyncEnumerable()
        from found in client.ScanAsync(range.From, range.To, keysOnly, cancellation: cancellation)
        let owner = RecordOwner.Of(found.Key.Span, found.Record.Value.Span)
        where erased.Contains(owner)
        select new ErasedRecord(found.Key, owner!, IsShared: false);

    private async IAsyncEnumerable<ErasedRecord> FindSubscriptionsAsync([EnumeratorCancellation] CancellationToken cancellation)
    {
        var all = KeyRange.Prefix(RecordKey.Prefix(service, Folders.States, Folders.Subscriptions));
        await foreach (ScannedRecord found in client.ScanAsync(all.From, all.To, cancellation: cancellation).ConfigureAwait(false))
        {
            if (RecordOwner.Of(found.Key.Span, []) is not { } owner)
            {
                continue;
            }

            (_, SubscriberList list) = await ReadSubscribersAsync(found.Key.ToArray(), found.Record, cancellation).ConfigureAwait(false);
            bool isErased = erased.Contains(owner);
            if (isErased || Array.Exists(list.Grains, grain => erased.ContainsGrain(service, grain)))
            {
                yield return new ErasedRecord(found.Key, owner, IsShared: !isErased) { Subscribers = list.Grains };
            }
        }
    }

    private async Task<(LatticeRecord? First, SubscriberList List)> ReadSubscribersAsync(
        byte[] key,
        LatticeRecord? first,
        CancellationToken cancellation
    )
    {
        (first, ReadOnlyMemory<byte>? state) = await _parts.ReadAsync(client, key, first, cancellation).ConfigureAwait(false);
        return (first, new SubscriberList(state ?? "{}"u8.ToArray()));
    }

    private async Task UnsubscribeAsync(byte[] key, CancellationToken cancellation)
    {
        for (int conflicts = 0; conflicts < MaxConflicts; conflicts++)
        {
            LatticeRecord? stored = await client.GetAsync(key, cancellation: cancellation).ConfigureAwait(false);
            (LatticeRecord? first, SubscriberList list) = await ReadSubscribersAsync(key, stored, cancellation).ConfigureAwait(false);
            if (first is null || list.Remove(erased, service) is not { } rest)
            {
                return;
            }

            (IReadOnlyList<Operation> writes, int parts) = _parts.Write(key, rest, StateValue.IsCompressed(first.Value));
            IEnumerable<Operation> deletes = _parts.FurtherKeysOf(key, first).Skip(parts).Select(part => Operation.Delete(part));
            await client
                .ExecuteAsync(new Command([Condition.HasRevision(key, first.Revision)], [.. writes, .. deletes]), cancellation)
                .ConfigureAwait(false);
        }

        throw new LatticeOverloadedException("The subscriptions of a stream keep changing. Repeat the erasure.");
    }
}
