using Lattice.Core.Commands;
using Lattice.Core.Consensus;
using Lattice.Core.Divergences;
using Lattice.Core.Sharding;
using Lattice.Core.Snapshots;
using Lattice.Core.State;
using Lattice.Core.Storage;
using Lattice.Core.Verification;
using Lattice.Grains.Requests;

namespace Lattice.Archive.Replay;

/// <summary>The state of all groups at one moment, proven by the cluster's digests. It lives in a scratch engine.</summary>
internal sealed class RestoredState(SnapshotFileInfo info, IReadOnlyList<GroupSnapshot> groups, IDisposable engine) : IDisposable
{
    /// <summary>Its time is the moment that was reached.</summary>
    public SnapshotFileInfo Info => info;

    public required int Timeline { get; init; }

    /// <summary>Number of the entries that were executed after the snapshot.</summary>
    public long Entries { get; init; }

    public IEnumerable<(uint Group, LogPosition Applied, UInt128 Digest)> Groups =>
        groups.Select(group => (group.Group, group.Metadata.Position, group.Header.Meta.Digest));

    /// <inheritdoc cref="SnapshotFileWriter.Parts"/>
    public IEnumerable<ReadOnlyMemory<byte>> Parts() => SnapshotFileWriter.Parts(info, groups);

    /// <summary>Reads every row, and compares their hashes with the digests. <see cref="Parts"/> does that too.</summary>
    public void CheckRecords()
    {
        foreach (GroupSnapshot group in groups)
        {
            StateCheck.Run(group, DivergencePhase.Snapshot);
        }
    }

    /// <summary>
    /// Returns the records of applications with a prefix, as a cluster would have them after it has finished the committed transactions.
    /// Those with a lease are left out, because they would outlive it.
    /// </summary>
    public IEnumerable<SnapshotRecord> Records(byte[] prefix)
    {
        HashSet<UInt128> committed =
        [
            .. Stored(SystemKeys.Start(SystemKind.Transaction), SystemKind.Transaction)
                .Where(transaction => transaction.Record.ExpiryMs == 0)
                .Select(transaction => SystemKeys.TransactionOf(transaction.Key.Span)),
        ];
        var pending = new SortedDictionary<byte[], StateRecord>(Comparer<byte[]>.Create((a, b) => a.AsSpan().SequenceCompareTo(b)));
        foreach ((ReadOnlyMemory<byte> place, StateRecord stored) in Stored(SystemKeys.Start(SystemKind.Intent), SystemKind.Intent))
        {
            if (Intent.Decode(stored.ValueSpan) is { Kind: not IntentKind.Lock } intent && committed.Contains(intent.Transaction))
            {
                byte[] key = SystemKeys.LockedKey(place.Span).ToArray();
                pending[key] =
                    intent.Kind == IntentKind.Put
                        ? new StateRecord(0, key, 0, intent.ExpiryMs, stored.ValueSpan[Intent.HeaderSize..])
                        : default;
            }
        }

        ILookup<byte[], ulong> attached = Current(SystemKeys.Start(SystemKind.Attachment), SystemKind.Attachment)
            .ToLookup(found => SystemKeys.AttachedKey(found.Key.Span).ToArray(), found => found.Record.Revision, ByteKeyComparer.Instance);
        return Current(prefix, SystemKind.None).Where(found => !SystemKeys.IsReserved(found.Key.Span) && !HasLease(found));

        // A pending record has no revision yet.
        bool HasLease(SnapshotRecord found) =>
            attached[found.Key.ToArray()].Any(revision => revision == found.Record.Revision || revision == 0 || found.Record.Revision == 0);

        IEnumerable<SnapshotRecord> Current(byte[] start, SystemKind kind) =>
            Stored(start, kind)
                .Where(found => pending.Count == 0 || !pending.ContainsKey(found.Key.ToArray()))
                .Concat(
                    pending
                        .Where(write => write.Value.Exists && write.Key.AsSpan().StartsWith(start))
                        .Select(write => new SnapshotRecord(write.Key, write.Value))
                );
    }

    public void Dispose()
    {
        foreach (GroupSnapshot group in groups)
        {
            group.Dispose();
        }

        engine.Dispose();
    }

    private IEnumerable<SnapshotRecord> Stored(byte[] prefix, SystemKind kind)
    {
        SlotCoverage coverage = SlotCoverage.Of(groups);
        foreach (GroupSnapshot group in groups.Where(group => group.Group != 0))
        {
            SlotSet? held = coverage.HeldBy(group.Group);
            using IStateCursor cursor = group.RecordsFrom(prefix);
            while (cursor.Next() && cursor.Key[StateKeys.PrefixSize..].StartsWith(prefix))
            {
                byte[] key = cursor.Key[StateKeys.PrefixSize..].ToArray();
                if (key.Length > 0 && SystemKeys.KindOf(key) == kind && held?.Contains(SlotHash.SlotOf(key)) != false)
                {
                    yield return StateRecord.IsSound(group.Group, key, cursor.Value)
                        ? new SnapshotRecord(key, new StateRecord(cursor.Value.ToArray()))
                        : throw new IOException(
                            "A record has changed in the scratch folder. Check the memory and the disk of this machine."
                        );
                }
            }
        }
    }
}
