using Lattice.Core.Consensus;
using Lattice.Core.Divergences;
using Lattice.Core.State;
using Lattice.Core.Storage;
using Lattice.Core.Verification;

namespace Lattice.Core.Reports;

/// <summary>Narrows a divergence down to records, by comparison with a healthy replica.</summary>
internal static class DivergenceLocator
{
    public static BucketRequest Ask(GroupSnapshot own, CancellationToken cancellation = default) => BucketComparison.Ask(own, cancellation);

    /// <summary>Answers for a healthy replica. Like the other steps, it reads the whole group.</summary>
    public static BucketResponse Answer(GroupSnapshot own, BucketRequest request, CancellationToken cancellation) =>
        BucketComparison.Answer(own, request, cancellation);

    /// <summary>Adds the result of the comparison to the divergence.</summary>
    public static Divergence Narrow(
        Divergence divergence,
        GroupSnapshot own,
        BucketRequest request,
        BucketResponse response,
        CancellationToken cancellation = default
    )
    {
        ArgumentNullException.ThrowIfNull(divergence);
        ArgumentNullException.ThrowIfNull(own);
        ArgumentNullException.ThrowIfNull(request);
        ArgumentNullException.ThrowIfNull(response);
        // Records that the check reported take precedence over those that the comparison finds.
        var named = divergence.Records.ToDictionary(r => r.Key.ToArray(), ByteKeyComparer.Instance);
        var compared = BucketComparison.Compare(own, response, cancellation).ToList();
        List<DivergentRecord> records =
        [
            .. named.Values.Select(r =>
                r.IsExpectedKnown ? r
                : compared.Find(c => c.Key.Span.SequenceEqual(r.Key.Span)) is { } found
                    ? r with
                    {
                        Expected = found.Expected,
                        IsExpectedKnown = true,
                    }
                : r
            ),
            .. compared.Where(c => !named.ContainsKey(c.Key.ToArray())),
        ];
        bool isWholeStateSound = true;
        try
        {
            StateCheck.Run(own, divergence.Phase, _ => cancellation.ThrowIfCancellationRequested());
        }
        catch (StateDivergenceException)
        {
            isWholeStateSound = false;
        }

        return divergence with
        {
            Records = records,
            Buckets = BucketsOf(divergence, records, new Sums(request, response, own.ReadDigests())),
            Checks = divergence.Checks with
            {
                StoredDigestAgreesWithRows = isWholeStateSound,
                RecordChecksumsHold = records.All(r => r.Own is not { } row || ChecksumHolds(own, r.Key.Span, row.Span)),
            },
        };
    }

    // The checksum of a truncated row cannot be computed, so the stored record is verified instead.
    private static bool ChecksumHolds(GroupSnapshot own, ReadOnlySpan<byte> key, ReadOnlySpan<byte> row) =>
        StateRecord.IsSound(own.Group, key, row) || (EvidenceRow.IsTruncated(row) && !own.IsDamaged(key));

    private readonly record struct Sums(BucketRequest Question, BucketResponse Answer, DigestTable Stored);

    private static IReadOnlyList<DivergentBucket> BucketsOf(Divergence divergence, List<DivergentRecord> records, Sums sums)
    {
        if (divergence.Kind == DivergenceKind.StoredDigest && divergence.Buckets.Count > 0)
        {
            // The check has already reported both digests.
            return divergence.Buckets;
        }

        IEnumerable<int> numbers =
            records.Count > 0
                ? records.Select(r => DigestTable.BucketOf(r.Key.Span)).Distinct().Order()
                : divergence.Buckets.Select(b => b.Bucket);
        return
        [
            .. numbers.Select(number => new DivergentBucket(
                number,
                sums.Question.Buckets[number],
                Expected(number, divergence.Kind, sums)
            )),
        ];
    }

    /// <summary>
    /// The healthy replica's digest, if it is at the same entry. Otherwise the stored digest, if the rows are known to be wrong.
    /// </summary>
    private static UInt128? Expected(int number, DivergenceKind kind, Sums sums)
    {
        if (sums.Answer.Applied == sums.Question.Applied && sums.Answer.Digests is { } theirs)
        {
            int at = sums.Answer.Buckets.ToList().IndexOf(number);
            return at < 0 ? sums.Question.Buckets[number] : theirs[at];
        }

        return kind == DivergenceKind.RecordChecksum ? sums.Stored.Sums[number] : null;
    }

    /// <summary>The command of an entry that wrote one of the records; null: none.</summary>
    public static ReportedCommand? FindCommand(Entry entry, IReadOnlyList<DivergentRecord> records)
    {
        ArgumentNullException.ThrowIfNull(entry);
        ArgumentNullException.ThrowIfNull(records);
        return records.Select(r => CommandLookup.Find(entry, r.Key.Span)).FirstOrDefault(command => command is not null);
    }
}
