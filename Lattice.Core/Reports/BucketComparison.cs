using Lattice.Core.Divergences;
using Lattice.Core.State;
using Lattice.Core.Storage;
using Lattice.Core.Verification;

namespace Lattice.Core.Reports;

/// <summary>Request of a wrong replica to a healthy one: its digests, and the position of its state.</summary>
/// <param name="Revision">Revision of the state. Records with a later revision do not count as differences.</param>
/// <param name="Buckets">Digest of every bucket, computed from the actual rows.</param>
internal sealed record BucketRequest(uint Group, ulong Applied, ulong Revision, IReadOnlyList<UInt128> Buckets);

/// <summary>A record in a bucket that differs.</summary>
/// <param name="Row">Its row: hash, revision, expiry time and truncated value.</param>
internal sealed record BucketRecord(ReadOnlyMemory<byte> Key, ReadOnlyMemory<byte> Row, ulong Revision);

/// <summary>Response of the healthy replica.</summary>
/// <param name="Buckets">Buckets whose digests differ.</param>
/// <param name="Records">Records of those buckets.</param>
/// <param name="IsComplete">Whether the records are complete.</param>
internal sealed record BucketResponse(
    ulong Applied,
    ulong Revision,
    UInt128 Digest,
    IReadOnlyList<int> Buckets,
    IReadOnlyList<BucketRecord> Records,
    bool IsComplete
)
{
    /// <summary>Digests of the healthy replica for <see cref="Buckets"/>; null: not sent.</summary>
    public IReadOnlyList<UInt128>? Digests { get; init; }
}

/// <summary>
/// Narrows a difference between two replicas down to buckets, and then to records. The healthy replica responds from a snapshot
/// of its state, which may be newer. Records written after the requesting replica's state do not count as differences.
/// </summary>
internal static class BucketComparison
{
    private const int MaxRecords = 4096;

    public static BucketRequest Ask(GroupSnapshot own, CancellationToken cancellation = default) =>
        new(own.Group, own.Header.Meta.Applied.Index, own.Header.Meta.Revision, ComputeSums(own, cancellation));

    public static BucketResponse Answer(GroupSnapshot own, BucketRequest request, CancellationToken cancellation = default)
    {
        ReadOnlySpan<UInt128> sums = own.ReadDigests().Sums;
        var buckets = new List<int>();
        for (int i = 0; i < Math.Min(sums.Length, request.Buckets.Count); i++)
        {
            if (sums[i] != request.Buckets[i])
            {
                buckets.Add(i);
            }
        }

        (List<BucketRecord> records, bool isComplete) = RecordsOf(own, [.. buckets], cancellation);
        GroupMeta meta = own.Header.Meta;
        UInt128[] digests = new UInt128[buckets.Count];
        for (int i = 0; i < digests.Length; i++)
        {
            digests[i] = sums[buckets[i]];
        }

        return new BucketResponse(meta.Applied.Index, meta.Revision, meta.Digest, buckets, records, isComplete) { Digests = digests };
    }

    /// <summary>The records that differ.</summary>
    public static IReadOnlyList<DivergentRecord> Compare(
        GroupSnapshot own,
        BucketResponse response,
        CancellationToken cancellation = default
    )
    {
        ulong revision = own.Header.Meta.Revision;
        bool isAtSameEntry = response.Applied == own.Header.Meta.Applied.Index;
        var theirs = response.Records.ToDictionary(r => r.Key.ToArray(), ByteKeyComparer.Instance);
        var different = new List<DivergentRecord>();
        (List<BucketRecord> records, bool isComplete) = RecordsOf(own, [.. response.Buckets], cancellation);

        // The record lists may be truncated. Records after the end of one list are not known to be missing there.
        BucketRecord? theirEnd = response.IsComplete || response.Records.Count == 0 ? null : response.Records[^1];
        BucketRecord? ownEnd = isComplete ? null : records[^1];
        foreach (BucketRecord record in records)
        {
            if (!theirs.Remove(record.Key.ToArray(), out BucketRecord? expected))
            {
                // A later entry may have deleted the record there, unless both replicas are at the same entry.
                if (isAtSameEntry && !IsBehind(record, theirEnd))
                {
                    different.Add(new DivergentRecord(record.Key, record.Row, null, IsExpectedKnown: true));
                }
            }
            else if (
                expected.Revision <= revision
                && !IsSame(own, record, expected)
                && (isAtSameEntry || !HasOnlyOtherExpiry(own, record, expected))
            )
            {
                different.Add(new DivergentRecord(record.Key, record.Row, expected.Row, IsExpectedKnown: true));
            }
        }

        foreach (BucketRecord missing in theirs.Values)
        {
            if (missing.Revision <= revision && !IsBehind(missing, ownEnd))
            {
                different.Add(new DivergentRecord(missing.Key, null, missing.Row, IsExpectedKnown: true));
            }
        }

        return different;
    }

    private static bool IsBehind(BucketRecord record, BucketRecord? end) =>
        end is not null && record.Key.Span.SequenceCompareTo(end.Key.Span) > 0;

    // Truncated rows do not show the rest of the value. For an intact row its hash covers the rest; a damaged row counts as
    // different.
    private static bool IsSame(GroupSnapshot own, BucketRecord record, BucketRecord expected) =>
        expected.Row.Span.SequenceEqual(record.Row.Span) && (!EvidenceRow.IsTruncated(record.Row.Span) || own.IsSound(record.Key.Span));

    // A later entry may have changed the expiry there, which keeps the revision.
    private static bool HasOnlyOtherExpiry(GroupSnapshot own, BucketRecord record, BucketRecord expected)
    {
        var ours = new RowView(record.Row.Span);
        var theirs = new RowView(expected.Row.Span);
        return ours.ExpiryMs != theirs.ExpiryMs
            && ours.Revision == theirs.Revision
            && ours.Value.SequenceEqual(theirs.Value)
            && own.IsSound(record.Key.Span);
    }

    // Computed from the rows, because the stored digests may be wrong.
    private static UInt128[] ComputeSums(GroupSnapshot own, CancellationToken cancellation)
    {
        var table = new DigestTable(own.Group);
        table.SetConfiguration(own.Header.Configuration);
        using IStateCursor cursor = own.Rows();
        while (cursor.Next())
        {
            cancellation.ThrowIfCancellationRequested();
            table.Add((RowKind)cursor.Key[StateKeys.PrefixSize - 1], cursor.Key[StateKeys.PrefixSize..], cursor.Value);
        }

        return table.Sums.ToArray();
    }

    private static (List<BucketRecord> Records, bool IsComplete) RecordsOf(
        GroupSnapshot own,
        HashSet<int> buckets,
        CancellationToken cancellation
    )
    {
        var records = new List<BucketRecord>();
        if (buckets.Count == 0)
        {
            return (records, true);
        }

        using IStateCursor cursor = own.Rows();
        while (cursor.Next() && (RowKind)cursor.Key[StateKeys.PrefixSize - 1] == RowKind.Record)
        {
            cancellation.ThrowIfCancellationRequested();
            ReadOnlySpan<byte> key = cursor.Key[StateKeys.PrefixSize..];
            if (!buckets.Contains(DigestTable.BucketOf(key)) || cursor.Value.Length < StateRecord.HeaderSize)
            {
                continue;
            }

            if (records.Count == MaxRecords)
            {
                return (records, false);
            }

            records.Add(new BucketRecord(key.ToArray(), EvidenceRow.Truncate(cursor.Value).ToArray(), new RowView(cursor.Value).Revision));
        }

        return (records, true);
    }
}
