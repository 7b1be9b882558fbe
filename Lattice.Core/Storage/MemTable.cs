using System.Collections.Concurrent;

namespace Lattice.Core.Storage;

/// <summary>A key with its hash, which is computed once for all memtables.</summary>
internal readonly ref struct HashedKey(ReadOnlySpan<byte> key)
{
    public ReadOnlySpan<byte> Bytes { get; } = key;

    public int Hash { get; } = ByteKeyComparer.Instance.GetHashCode(key);
}

/// <summary>
/// Recent writes: for each key, the last value or a tombstone. The bytes are in a few large blocks, which the garbage collector
/// neither scans nor moves, and which are reused. A hash table finds a key. The keys are ordered only when a cursor or a flush asks for
/// that, and only those that are new since the last time. Not thread-safe until it is sealed; sealed, several threads can read it.
/// </summary>
internal sealed class MemTable
{
    private const int MinBlockBytes = 4 << 10;
    private const int MaxBlockBytes = 1 << 20;
    private const int FilterBits = 1 << 17;
    private const int FirstRows = 64;

    // One bit for the hash of each key. Most lookups are for keys that a memtable does not have, and this filter fits into the
    // CPU cache.
    private readonly ulong[] _filter = new ulong[FilterBits / 64];

    private readonly int _blockBytes;
    private readonly List<byte[]> _blocks = [];

    // By the prefix of their keys.
    private readonly ConcurrentDictionary<byte[], SortedRows> _sorted = new(concurrencyLevel: 1, capacity: 1, ByteKeyComparer.Instance);

    // In the order of their first write.
    private MemTableRow[] _rows = new MemTableRow[FirstRows];

    // Open addressing, at most half full. Rows count from 1 here.
    private (int Hash, int Row)[] _slots = new (int, int)[2 * FirstRows];
    private int _lastBlock = -1;
    private int _free;
    private int _users;

    /// <param name="expectedBytes">Size at which it is flushed.</param>
    public MemTable(long expectedBytes) => _blockBytes = (int)Math.Clamp(expectedBytes / 8, MinBlockBytes, MaxBlockBytes);

    /// <summary>Size of all keys and values.</summary>
    public long Bytes { get; private set; }

    /// <summary>Number of keys, including deleted ones.</summary>
    public int Count { get; private set; }

    /// <summary>Whether a snapshot or a cursor may still read it, so that its memory cannot be reused.</summary>
    public bool IsInUse => Volatile.Read(ref _users) > 0;

    /// <summary>Registers a reader. Only valid until the memtable is flushed.</summary>
    public void Retain() => Interlocked.Increment(ref _users);

    /// <summary>Called when a reader no longer uses the rows.</summary>
    public void Release() => Interlocked.Decrement(ref _users);

    public void Put(ReadOnlySpan<byte> key, ReadOnlySpan<byte> value)
    {
        ref BlockRange place = ref FindOrAdd(new HashedKey(key)).Value;
        if (place.Length != value.Length)
        {
            place = Reserve(value.Length);
        }

        value.CopyTo(_blocks[place.Block].AsSpan(place.Start));
    }

    /// <summary>Writes a tombstone.</summary>
    public void Remove(ReadOnlySpan<byte> key) => FindOrAdd(new HashedKey(key)).Value = BlockRange.Removed;

    /// <summary>Looks up a key.</summary>
    /// <param name="key">The key.</param>
    /// <param name="value">A copy of its value; null if the key was deleted.</param>
    /// <returns>Whether the memtable has a value or a tombstone of the key.</returns>
    public bool TryGet(HashedKey key, out byte[]? value)
    {
        int row = (_filter[WordOf(key.Hash)] & (1UL << key.Hash)) == 0 ? 0 : SlotOf(key).Row;
        value = row != 0 && _rows[row - 1].Value is { Length: >= 0 } place ? At(place).ToArray() : null;
        return row != 0;
    }

    /// <summary>Returns rows in key order. A later write changes only the row with its key.</summary>
    /// <param name="prefix">Beginning of their keys.</param>
    /// <param name="isExclusive">
    /// Whether no earlier result is in use, so that its memory can be reused. Otherwise threads may sort a sealed memtable concurrently,
    /// each for itself, so that one of low priority does not block the others.
    /// </param>
    public SortedRows Sort(ReadOnlySpan<byte> prefix, bool isExclusive = false)
    {
        var sorted = _sorted.GetAlternateLookup<ReadOnlySpan<byte>>();
        if (!sorted.TryGetValue(prefix, out SortedRows? known) || known.Examined < Count || known.BlockCount < _blocks.Count)
        {
            sorted[prefix] = known = new SortedRows(_rows, Count, [.. _blocks], prefix, known, reusesEarlier: isExclusive);
        }

        return known;
    }

    /// <summary>Removes all rows and keeps the memory for reuse.</summary>
    public void Clear()
    {
        _slots.AsSpan().Clear();
        _filter.AsSpan().Clear();
        _blocks.RemoveAll(block => block.Length > _blockBytes);
        _sorted.Clear();
        (_lastBlock, _free, Bytes, Count) = (-1, 0, 0, 0);
    }

    // The lower six bits of the hash select the bit in the word.
    private static int WordOf(int hash) => (hash >>> 6) & ((FilterBits / 64) - 1);

    private ReadOnlySpan<byte> At(BlockRange place) => _blocks[place.Block].AsSpan(place.Start, place.Length);

    /// <summary>Returns the slot of a key, or the free one where it belongs.</summary>
    private ref (int Hash, int Row) SlotOf(HashedKey key)
    {
        for (int i = key.Hash; ; i++)
        {
            ref (int Hash, int Row) slot = ref _slots[i & (_slots.Length - 1)];
            if (slot.Row == 0 || (slot.Hash == key.Hash && key.Bytes.SequenceEqual(At(_rows[slot.Row - 1].Key))))
            {
                return ref slot;
            }
        }
    }

    private ref MemTableRow FindOrAdd(HashedKey key)
    {
        ref (int Hash, int Row) slot = ref SlotOf(key);
        if (slot.Row == 0)
        {
            if (Count == _rows.Length)
            {
                Grow();
                slot = ref SlotOf(key);
            }

            BlockRange place = Reserve(key.Bytes.Length);
            key.Bytes.CopyTo(_blocks[place.Block].AsSpan(place.Start));
            _filter[WordOf(key.Hash)] |= 1UL << key.Hash;
            _rows[Count] = new MemTableRow(place, BlockRange.Removed);
            slot = (key.Hash, ++Count);
        }

        return ref _rows[slot.Row - 1];
    }

    private void Grow()
    {
        Array.Resize(ref _rows, 2 * _rows.Length);
        var slots = new (int Hash, int Row)[2 * _rows.Length];
        foreach ((int Hash, int Row) slot in _slots.Where(static slot => slot.Row != 0))
        {
            int i = slot.Hash;
            while (slots[i & (slots.Length - 1)].Row != 0)
            {
                i++;
            }

            slots[i & (slots.Length - 1)] = slot;
        }

        _slots = slots;
    }

    private BlockRange Reserve(int length)
    {
        Bytes += length;
        if (length > _blockBytes / 4)
        {
            // Large values get a block of their own, which Clear releases. Later values continue in the current block.
            _blocks.Add(GC.AllocateUninitializedArray<byte>(Math.Max(length, _blockBytes + 1)));
            return new BlockRange(_blocks.Count - 1, 0, length);
        }

        if (_lastBlock < 0 || _free + length > _blockBytes)
        {
            _lastBlock = _blocks.FindIndex(_lastBlock + 1, block => block.Length == _blockBytes);
            if (_lastBlock < 0)
            {
                _blocks.Add(GC.AllocateUninitializedArray<byte>(_blockBytes));
                _lastBlock = _blocks.Count - 1;
            }

            _free = 0;
        }

        var place = new BlockRange(_lastBlock, _free, length);
        _free += length;
        return place;
    }
}
