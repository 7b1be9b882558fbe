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
        var intents = new CommittedIntents([.. Stored(SystemKind.Transaction), .. Stored(SystemKind.Intent)]);
        ILookup<byte[], ulong> attached = intents
            .ApplyTo(Stored(SystemKind.Attachment), SystemKeys.Start(SystemKind.Attachment))
            .ToLookup(found => SystemKeys.AttachedKey(found.Key.Span).ToArray(), found => found.Record.Revision, ByteKeyComparer.Instance);
        return intents
            .ApplyTo(Stored(prefix, SystemKind.None), prefix)
            .Where(found => !SystemKeys.IsReserved(found.Key.Span) && !attached[found.Key.ToArray()].Contains(found.Record.Revision));
    }

    public void Dispose()
    {
        foreach (GroupSnapshot group in groups)
        {
            group.Dispose();
        }

        engine.Dispose();
    }

    private IEnumerable<SnapshotRecord> Stored(SystemKind kind) => Stored(SystemKeys.Start(kind), kind);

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
