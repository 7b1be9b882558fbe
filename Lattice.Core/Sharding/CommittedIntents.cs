using Lattice.Core.Commands;
using Lattice.Core.Snapshots;
using Lattice.Core.Storage;
using Lattice.Grains.Requests;
using Lattice.Protocol;
using Lattice.Protocol.Requests;

namespace Lattice.Core.Sharding;

/// <summary>
/// The writes of committed transactions that a snapshot of all groups still has as intents. A restored cluster applies them. A tool that
/// reads the records of the snapshot has to do the same, or it sees these transactions in part.
/// </summary>
internal sealed class CommittedIntents
{
    // A record that does not exist stands for a delete.
    private readonly SortedDictionary<byte[], StateRecord> _writes = new(
        Comparer<byte[]>.Create(static (a, b) => a.AsSpan().SequenceCompareTo(b))
    );

    /// <param name="systemRecords">At least the intents and the records of transactions, of all groups.</param>
    public CommittedIntents(IEnumerable<SnapshotRecord> systemRecords)
    {
        ILookup<SystemKind, SnapshotRecord> found = systemRecords
            .Where(record => SystemKeys.KindOf(record.Key.Span) is SystemKind.Transaction or SystemKind.Intent)
            .ToLookup(record => SystemKeys.KindOf(record.Key.Span));
        Dictionary<UInt128, ulong> revisions = found[SystemKind.Transaction]
            .Where(transaction => transaction.Record.ExpiryMs == 0)
            .DistinctBy(transaction => SystemKeys.TransactionOf(transaction.Key.Span))
            .ToDictionary(transaction => SystemKeys.TransactionOf(transaction.Key.Span), transaction => RevisionOf(transaction.Record));
        foreach ((ReadOnlyMemory<byte> place, StateRecord stored) in found[SystemKind.Intent])
        {
            Intent intent = Intent.Decode(stored.ValueSpan);
            if (intent.Kind != IntentKind.Lock && revisions.TryGetValue(intent.Transaction, out ulong committedAt))
            {
                byte[] key = SystemKeys.LockedKey(place.Span).ToArray();
                ulong revision = intent.Revision == 0 ? committedAt : intent.Revision;
                _writes[key] =
                    intent.Kind == IntentKind.Put
                        ? new StateRecord(0, key, revision, intent.ExpiryMs, stored.ValueSpan[Intent.HeaderSize..])
                        : default;
            }
        }
    }

    /// <summary>Returns the records with a prefix as they are after the transactions. Those that these write come last.</summary>
    /// <param name="stored">The records with the prefix in the snapshot.</param>
    /// <param name="prefix">The prefix.</param>
    public IEnumerable<SnapshotRecord> ApplyTo(IEnumerable<SnapshotRecord> stored, ReadOnlyMemory<byte> prefix)
    {
        IEnumerable<SnapshotRecord> unchanged = stored.Where(found => _writes.Count == 0 || !_writes.ContainsKey(found.Key.ToArray()));
        IEnumerable<SnapshotRecord> written = _writes
            .Where(write => write.Value.Exists && write.Key.AsSpan().StartsWith(prefix.Span))
            .Select(write => new SnapshotRecord(write.Key, write.Value));
        return unchanged.Concat(written);
    }

    /// <summary>A transaction's record lists its keys, all with the same revision.</summary>
    private static ulong RevisionOf(StateRecord transaction)
    {
        try
        {
            var reader = new FieldReader(transaction.Value);
            return TransactionStep.Read(ref reader).Keys is [var first, ..] ? first.Revision : 0;
        }
        catch (WireFormatException)
        {
            // A client wrote this key before its prefix was reserved. No intent belongs to it.
            return 0;
        }
    }
}
