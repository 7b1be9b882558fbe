using Lattice.Core.Divergences;
using Lattice.Core.Storage;

namespace Lattice.Core.Verification;

/// <summary>Request for the recent effects of entries on records, sent after a replica was found to be wrong.</summary>
/// <param name="After">Entries after this one,</param>
/// <param name="UpTo">up to and including this one.</param>
internal sealed record RecentWritesRequest(uint Group, ulong After, ulong UpTo);

/// <summary>Effect of an entry on a record.</summary>
/// <param name="Before">The row before, value truncated; empty: there was none.</param>
/// <param name="Row">The row after, value truncated; empty: there is none.</param>
internal readonly record struct EntryWrite(ulong Index, ReadOnlyMemory<byte> Key, ReadOnlyMemory<byte> Before, ReadOnlyMemory<byte> Row);

/// <summary>Recent effects of entries on records of a replica.</summary>
/// <param name="First">First entry with known effects.</param>
/// <param name="Last">Last entry with known effects.</param>
/// <param name="Writes">The effects, in order.</param>
internal sealed record EntryWrites(ulong First, ulong Last, IReadOnlyList<EntryWrite> Writes)
{
    /// <summary>
    /// Finds the first entry whose effects differ from those on another replica. Later differences may only be consequences.
    /// </summary>
    /// <param name="other">Recent effects on the other replica.</param>
    /// <returns>The entry, and the records that differ after it; null: no entry that both replicas remember.</returns>
    public (ulong Index, IReadOnlyList<DivergentRecord> Records)? FindDifference(EntryWrites other)
    {
        ArgumentNullException.ThrowIfNull(other);
        ILookup<ulong, EntryWrite> own = Writes.ToLookup(w => w.Index);
        ILookup<ulong, EntryWrite> theirs = other.Writes.ToLookup(w => w.Index);
        foreach (ulong index in own.Concat(theirs).Select(writes => writes.Key).Distinct().Order())
        {
            if (
                index >= Math.Max(First, other.First)
                && index <= Math.Min(Last, other.Last)
                && Compare(own[index], theirs[index]) is { Count: > 0 } records
            )
            {
                return (index, records);
            }
        }

        return null;
    }

    private static List<DivergentRecord> Compare(IEnumerable<EntryWrite> own, IEnumerable<EntryWrite> theirs)
    {
        Dictionary<byte[], EntryWrite> mine = Outcomes(own);
        Dictionary<byte[], EntryWrite> expected = Outcomes(theirs);
        var different = new List<DivergentRecord>();
        foreach (byte[] key in mine.Keys.Union(expected.Keys, ByteKeyComparer.Instance))
        {
            bool isWritten = mine.TryGetValue(key, out EntryWrite done);
            bool isDue = expected.TryGetValue(key, out EntryWrite due);
            if (isWritten && isDue && !EvidenceRow.Agree(done.Before.Span, due.Before.Span))
            {
                // The record already differed before, and no remembered entry caused that.
                different.Add(new DivergentRecord(key, done.Before, due.Before, IsExpectedKnown: true));
                continue;
            }

            // A replica that did not write the record still has its previous row.
            ReadOnlyMemory<byte> row = isWritten ? done.Row : due.Before;
            ReadOnlyMemory<byte> right = isDue ? due.Row : done.Before;
            if (!EvidenceRow.Agree(row.Span, right.Span))
            {
                different.Add(new DivergentRecord(key, row, right, IsExpectedKnown: true));
            }
        }

        return different;
    }

    // An entry may write a record several times. Keeps its first row before and its last row after.
    private static Dictionary<byte[], EntryWrite> Outcomes(IEnumerable<EntryWrite> writes)
    {
        var outcomes = new Dictionary<byte[], EntryWrite>(ByteKeyComparer.Instance);
        foreach (EntryWrite write in writes)
        {
            byte[] key = write.Key.ToArray();
            outcomes[key] = outcomes.TryGetValue(key, out EntryWrite earlier) ? write with { Before = earlier.Before } : write;
        }

        return outcomes;
    }
}
