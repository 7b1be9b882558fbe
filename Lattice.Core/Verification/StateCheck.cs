using Lattice.Core.Divergences;
using Lattice.Core.State;
using Lattice.Core.Storage;

namespace Lattice.Core.Verification;

/// <summary>
/// Recomputes the digests of a group's state from its rows, and compares them with the stored ones. Finds rows that are damaged,
/// lost or were never written. Reads an immutable snapshot, concurrently with the group's loop.
/// </summary>
internal static class StateCheck
{
    /// <param name="pace">Called with the size in bytes of each row; may block to limit the read rate.</param>
    /// <param name="heads">Gets the intact records.</param>
    /// <exception cref="StateDivergenceException">The rows do not match the stored digests.</exception>
    public static void Run(GroupSnapshot view, DivergencePhase phase, Action<int>? pace = null, HeadFiller? heads = null)
    {
        SnapshotHeader header = view.Header;
        if (header.Meta.Applied.Index == 0)
        {
            // The group has no state yet.
            return;
        }

        view.CheckMeta();
        var computed = new DigestTable(header.Group);
        computed.SetConfiguration(header.Configuration);

        // For each bucket: hashes of the expiry times in the records, minus those in the expiry index. Zero if both match.
        var lives = new UInt128[DigestTable.Buckets];
        using (IStateCursor cursor = view.Rows())
        {
            while (cursor.Next())
            {
                var kind = (RowKind)cursor.Key[StateKeys.PrefixSize - 1];
                ReadOnlySpan<byte> key = cursor.Key[StateKeys.PrefixSize..];
                if (!computed.Add(kind, key, cursor.Value))
                {
                    throw view.RecordDamaged(phase, key, cursor.Value);
                }

                if (kind == RowKind.Record && new RowView(cursor.Value).ExpiryMs is > 0 and ulong expiry)
                {
                    lives[DigestTable.BucketOf(key)] += HashOfLife(header.Group, key, expiry);
                }

                if (kind == RowKind.Record)
                {
                    heads?.Add(key, cursor.Value);
                }

                pace?.Invoke(cursor.Key.Length + cursor.Value.Length);
            }
        }

        heads?.Flush();
        AddExpiryIndex(view, lives, pace);

        DigestTable stored = view.ReadDigests();
        var different = new List<DivergentBucket>();
        for (int bucket = 0; bucket < DigestTable.Buckets; bucket++)
        {
            if (computed.Sums[bucket] != stored.Sums[bucket] || lives[bucket] != UInt128.Zero)
            {
                different.Add(new DivergentBucket(bucket, stored.Sums[bucket], computed.Sums[bucket]));
            }
        }

        if (different.Count > 0 || computed.Total(header.Meta.Applied, header.Meta.Revision, header.Meta.ClockMs) != header.Meta.Digest)
        {
            throw new StateDivergenceException(
                new Divergence
                {
                    Kind = DivergenceKind.StoredDigest,
                    Phase = phase,
                    Group = header.Group,
                    Entry = header.Meta.Applied,
                    Message =
                        different.Count > 0
                            ? $"The rows of group {header.Group} in {different.Count} buckets do not match their stored digests: "
                                + "rows are missing, outdated, or should have been deleted."
                            : $"The digest of group {header.Group} at entry {header.Meta.Applied.Index} does not match the stored digest.",
                    Buckets = different,
                    Checks = new DivergenceChecks { StoredDigestAgreesWithRows = false, RecordChecksumsHold = true },
                }
            );
        }
    }

    /// <summary>
    /// The expiry index is derived from the records. Without its index entry, a record would never expire on this replica.
    /// </summary>
    private static void AddExpiryIndex(GroupSnapshot view, UInt128[] lives, Action<int>? pace)
    {
        using IStateCursor cursor = view.Expiries();
        while (cursor.Next())
        {
            ulong expiry = StateKeys.ReadExpiry(cursor.Key, out ReadOnlySpan<byte> key);
            lives[DigestTable.BucketOf(key)] -= HashOfLife(view.Group, key, expiry);
            pace?.Invoke(cursor.Key.Length);
        }
    }

    private static UInt128 HashOfLife(uint group, ReadOnlySpan<byte> key, ulong expiryMs) =>
        RowHash.Of(group, RowKind.Expiry, key, BitConverter.GetBytes(expiryMs));
}
