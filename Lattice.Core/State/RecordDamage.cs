using Lattice.Core.Divergences;
using Lattice.Core.Storage;

namespace Lattice.Core.State;

/// <summary>Describes the damage of a record that a <see cref="RecordStore"/> has found.</summary>
internal static class RecordDamage
{
    /// <summary>The head in memory and the stored row are both intact, but one of them is outdated, or the row is lost.</summary>
    public static StateDivergenceException OfHead(StateKeys keys, DivergencePhase phase, ReadOnlySpan<byte> key, byte[]? stored) =>
        new(
            new Divergence
            {
                Kind = DivergenceKind.CacheDifference,
                Phase = phase,
                Group = keys.Group,
                Message = $"A stored record of group {keys.Group} is missing, or is not the one whose head the node has in memory.",
                Buckets = [new DivergentBucket(DigestTable.BucketOf(key))],
                Records = [new DivergentRecord(key.ToArray(), stored, null, IsExpectedKnown: false)],
                Checks = new DivergenceChecks { CacheAgreesWithStore = false },
            }
        );

    public static StateDivergenceException OfCached(
        IStateReader engine,
        StateKeys keys,
        DivergencePhase phase,
        ReadOnlySpan<byte> key,
        byte[] row
    )
    {
        // Not the shared keys: their buffer belongs to the group's loop.
        byte[]? stored = RecordRows.Get(engine, new StateKeys(keys.Group, keys.Epoch).Record(key));
        bool storedIsSound = stored is not null && StateRecord.IsSound(keys.Group, key, stored);
        return new StateDivergenceException(
            new Divergence
            {
                Kind = DivergenceKind.CacheChecksum,
                Phase = phase,
                Group = keys.Group,
                Message = $"A cached record of group {keys.Group} is damaged: its checksum does not match.",
                Buckets = [new DivergentBucket(DigestTable.BucketOf(key))],
                Records = [new DivergentRecord(key.ToArray(), row, stored, storedIsSound)],
                Checks = new DivergenceChecks
                {
                    ReadRepeatedAgrees = storedIsSound,
                    CacheAgreesWithStore = row.AsSpan().SequenceEqual(stored),
                    RecordChecksumsHold = storedIsSound,
                },
            }
        );
    }

    public static StateDivergenceException OfStored(IStateReader reader, StateKeys keys, ReadOnlySpan<byte> key, byte[] row)
    {
        byte[]? again = RecordRows.Get(reader, keys.Record(key));
        bool isSoundNow = again is not null && StateRecord.IsSound(keys.Group, key, again);
        return new StateDivergenceException(
            new Divergence
            {
                Kind = DivergenceKind.RecordChecksum,
                Phase = DivergencePhase.Read,
                Group = keys.Group,
                Message = $"A stored record of group {keys.Group} is damaged: its checksum does not match.",
                Buckets = [new DivergentBucket(DigestTable.BucketOf(key))],
                Records = [new DivergentRecord(key.ToArray(), row, isSoundNow ? again : null, isSoundNow)],
                Checks = new DivergenceChecks { ReadRepeatedAgrees = isSoundNow, RecordChecksumsHold = false },
            }
        );
    }
}
