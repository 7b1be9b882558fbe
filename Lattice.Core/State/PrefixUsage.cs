using Lattice.Core.Commands;
using Lattice.Core.Storage;
using Lattice.Grains.Requests;
using Lattice.Protocol.Requests;

namespace Lattice.Core.State;

/// <summary>Number of records, and the size of their keys and values.</summary>
/// <param name="IsComplete">False while a replica is counting.</param>
public readonly record struct RecordCount(long Records, long Bytes, bool IsComplete)
{
    public RecordCount Add(RecordCount other) => new(Records + other.Records, Bytes + other.Bytes, IsComplete && other.IsComplete);
}

/// <summary>
/// Counts the records under some prefixes, in the slots that the group owns. The replica scans a prefix once, page by page, and follows
/// the effects on the keys that the scan has passed. The figures are not part of the replicated state, so they cost no write. Used by the
/// group's loop, except where stated.
/// </summary>
internal sealed class PrefixUsage(SlotOwnership slots)
{
    // The group waits while a page is read.
    private const int PageBytes = 1 << 20;

    // In the order of their prefixes. For each, the index of the longest other prefix with which it begins, or -1.
    private volatile Counter[] _counters = [];
    private int[] _parents = [];
    private volatile IReadOnlyList<byte[]>? _counted;

    private sealed class Counter(byte[] prefix)
    {
        public long Records;
        public long Bytes;

        /// <summary>First key that the scan has not read; null after its end.</summary>
        public volatile byte[]? Next = prefix;

        public byte[] Prefix { get; } = prefix;

        /// <summary>Shown while the prefix is scanned again.</summary>
        public RecordCount? Former { get; init; }

        public RecordCount Current =>
            Next is not null && Former is { } former ? former : new(Volatile.Read(ref Records), Volatile.Read(ref Bytes), Next is null);
    }

    /// <summary>Whether <see cref="Count"/> has finished with this list. Any thread.</summary>
    public bool HasCounted(IReadOnlyList<byte[]> prefixes) => ReferenceEquals(_counted, prefixes);

    /// <summary>The figures of a prefix. Any thread.</summary>
    public RecordCount Of(byte[] prefix)
    {
        Counter[] counters = _counters;
        return Find(counters, prefix) is var at and >= 0 && counters[at].Prefix.AsSpan().SequenceEqual(prefix)
            ? counters[at].Current
            : default;
    }

    /// <summary>Follows only these prefixes from now on, and scans a page of those that are not counted yet.</summary>
    /// <param name="prefixes">Distinct prefixes in byte order.</param>
    /// <param name="records">The committed records.</param>
    public void Count(IReadOnlyList<byte[]> prefixes, RecordStore records)
    {
        if (!prefixes.SequenceEqual(_counters.Select(counter => counter.Prefix), ByteKeyComparer.Instance))
        {
            Follow(prefixes);
        }

        long scanned = 0;
        foreach (Counter counter in _counters.Where(counter => counter.Next is not null))
        {
            scanned += Scan(counter, records, PageBytes - scanned);
            if (scanned >= PageBytes)
            {
                _counted = null;
                return;
            }
        }

        _counted = prefixes;
    }

    /// <summary>Counts anew, because the state was replaced or the group owns other slots.</summary>
    public void Restart()
    {
        _counted = null;
        _counters = [.. _counters.Select(counter => new Counter(counter.Prefix) { Former = counter.Current with { IsComplete = false } })];
    }

    /// <summary>Follows committed changes.</summary>
    public void Add(IReadOnlyList<Effect> effects)
    {
        Counter[] counters = _counters;
        for (int i = 0; counters.Length > 0 && i < effects.Count; i++)
        {
            (ReadOnlyMemory<byte> changed, StateRecord before, StateRecord after) = effects[i];
            ReadOnlySpan<byte> key = changed.Span;
            int records = (after.Exists ? 1 : 0) - (before.Exists ? 1 : 0);
            long bytes = (records * key.Length) + after.ValueLength - before.ValueLength;
            for (int at = bytes == 0 && records == 0 ? -1 : Find(counters, key); at >= 0; at = _parents[at])
            {
                Counter counter = counters[at];
                if (key.StartsWith(counter.Prefix) && (counter.Next is not { } next || key.SequenceCompareTo(next) < 0) && IsOwned(key))
                {
                    (counter.Records, counter.Bytes) = (counter.Records + records, counter.Bytes + bytes);
                }
            }
        }
    }

    /// <summary>The last prefix that is not after a key, or -1. All prefixes of the key are this one or its parents.</summary>
    private static int Find(Counter[] counters, ReadOnlySpan<byte> key)
    {
        int low = 0;
        for (int high = counters.Length; low < high; )
        {
            int middle = (low + high) / 2;
            (low, high) = key.SequenceCompareTo(counters[middle].Prefix) >= 0 ? (middle + 1, high) : (low, middle);
        }

        return low - 1;
    }

    // A group without a table has never held records of other slots.
    private bool IsOwned(ReadOnlySpan<byte> key) => slots.Table?.Owned.Contains(SlotHash.SlotOf(key)) != false;

    private void Follow(IReadOnlyList<byte[]> prefixes)
    {
        Dictionary<byte[], Counter> known = _counters.ToDictionary(counter => counter.Prefix, ByteKeyComparer.Instance);
        _parents = new int[prefixes.Count];
        for (int i = 0; i < prefixes.Count; i++)
        {
            for (_parents[i] = i - 1; _parents[i] >= 0 && !prefixes[i].AsSpan().StartsWith(prefixes[_parents[i]]); )
            {
                _parents[i] = _parents[_parents[i]];
            }
        }

        _counters = [.. prefixes.Select(prefix => known.GetValueOrDefault(prefix) ?? new Counter(prefix))];
    }

    /// <summary>Returns the cost of the page.</summary>
    private long Scan(Counter counter, RecordStore records, long budget)
    {
        long scanned = StateLimits.CostOfScannedRecord;
        using IStateCursor cursor = records.PageCursor(counter.Next, KeyRanges.OfPrefix(counter.Prefix).To, keysOnly: false);
        for (bool isFirst = true; cursor.Next(); isFirst = false)
        {
            ReadOnlySpan<byte> key = cursor.Key[StateKeys.PrefixSize..];
            if (cursor.HasGivenUp || (scanned >= budget && !isFirst))
            {
                counter.Next = key.ToArray();
                return Math.Max(scanned, budget);
            }

            scanned += StateLimits.CostOfScannedRecord + cursor.Value.Length;
            if (IsOwned(key))
            {
                counter.Records++;
                counter.Bytes += key.Length + cursor.Value.Length - StateRecord.HeaderSize;
            }
        }

        counter.Next = null;
        return scanned;
    }
}
