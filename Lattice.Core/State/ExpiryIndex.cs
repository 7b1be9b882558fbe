using Lattice.Core.Storage;

namespace Lattice.Core.State;

/// <summary>
/// Finds the records that expire next: merges the expiry index in the engine with the additions of uncommitted entries. Memory
/// holds hints only; no result depends on them.
/// </summary>
internal sealed class ExpiryIndex(RecordStore store)
{
    private readonly SortedSet<(ulong ExpiryMs, byte[] Key)> _added = new(ByExpiry.Instance);

    // All index rows below this time are removed. Cursors begin here to skip tombstones.
    private ulong _floor;

    /// <summary>No record expires before this; null if none expires at all.</summary>
    public ulong? NextMs { get; private set; }

    /// <summary>The committed state has only deleted index rows before this time.</summary>
    public ulong CommittedFloorMs { get; private set; }

    /// <summary>Loads the first expiry from the engine.</summary>
    /// <param name="floorMs">The <see cref="CommittedFloorMs"/> of that state; 0 if it is unknown.</param>
    /// <param name="clockMs">Its clock.</param>
    public void Load(ulong floorMs, ulong clockMs)
    {
        using var cursor = new ExpiryCursor(store, floorMs, clockMs);
        NextMs = cursor.Next() ? StateKeys.ReadExpiry(cursor.Key, out _) : null;
        CommittedFloorMs = _floor = Math.Min(NextMs ?? clockMs, clockMs);
    }

    /// <summary>Called when a record with an expiry is put.</summary>
    public void Added(ulong expiryMs, byte[] key)
    {
        _added.Add((expiryMs, key));
        _floor = Math.Min(_floor, expiryMs);
        NextMs = NextMs is { } next ? Math.Min(next, expiryMs) : expiryMs;
    }

    /// <summary>Called when the additions are written to the engine.</summary>
    public void Committed()
    {
        _added.Clear();
        CommittedFloorMs = _floor;
    }

    /// <summary>
    /// Removes up to <paramref name="most"/> expired records, ordered by expiry and key. The outcome is the same on every
    /// replica, however the entries are batched.
    /// </summary>
    public void Expire(ulong clockMs, int most, UncommittedRecords records)
    {
        if (NextMs is not { } next || next > clockMs)
        {
            return;
        }

        using var cursor = new ExpiryCursor(store, _floor, clockMs);
        using SortedSet<(ulong ExpiryMs, byte[] Key)>.Enumerator fresh = _added.GetEnumerator();
        bool moreStored = cursor.Next();
        bool moreFresh = fresh.MoveNext();
        int removed = 0;
        NextMs = null;
        while (moreStored || moreFresh)
        {
            (ulong expiry, byte[] key) = moreStored ? Read(cursor) : fresh.Current;
            if (moreStored && moreFresh && ByExpiry.Instance.Compare(fresh.Current, (expiry, key)) < 0)
            {
                (expiry, key) = fresh.Current;
                moreFresh = fresh.MoveNext();
            }
            else if (moreStored && cursor.HasGivenUp)
            {
                NextMs ??= expiry;
                break;
            }
            else if (moreStored)
            {
                moreStored = cursor.Next();
            }
            else
            {
                moreFresh = fresh.MoveNext();
            }

            // Uncommitted entries may have overwritten or removed the record since.
            StateRecord record = records.Read(key);
            if (record.ExpiryMs != expiry)
            {
                continue;
            }

            if (expiry > clockMs || removed == most)
            {
                NextMs ??= expiry;
                break;
            }

            if (records.ReadIntent(key).Exists)
            {
                // The transaction has seen the record, and may extend its time to live.
                NextMs ??= expiry;
                continue;
            }

            records.Remove(key, record);
            removed++;
        }

        _floor = Math.Min(NextMs ?? clockMs, clockMs);
    }

    private static (ulong ExpiryMs, byte[] Key) Read(ExpiryCursor cursor)
    {
        ulong expiry = StateKeys.ReadExpiry(cursor.Key, out ReadOnlySpan<byte> key);
        return (expiry, key.ToArray());
    }

    private sealed class ByExpiry : IComparer<(ulong ExpiryMs, byte[] Key)>
    {
        public static ByExpiry Instance { get; } = new();

        public int Compare((ulong ExpiryMs, byte[] Key) x, (ulong ExpiryMs, byte[] Key) y)
        {
            int byTime = x.ExpiryMs.CompareTo(y.ExpiryMs);
            return byTime != 0 ? byTime : x.Key.AsSpan().SequenceCompareTo(y.Key);
        }
    }
}
