using System.Runtime.InteropServices;

namespace Lattice.Core.Storage;

/// <summary>A key with its hash, which is computed once for all memtables.</summary>
internal readonly ref struct HashedKey(ReadOnlySpan<byte> key)
{
    public ReadOnlySpan<byte> Bytes { get; } = key;

    public int Hash { get; } = ByteKeyComparer.Instance.GetHashCode(key);
}

/// <summary>
/// Recent writes: for each key, the last value or a tombstone. The bytes are in a few large blocks, which the garbage collector
/// neither scans nor moves, and which are reused. Not thread-safe until it is sealed; sealed, several threads can read it.
/// </summary>
internal sealed class MemTable : ISortedRows
{
    private const int MinBlockBytes = 4 << 10;
    private const int MaxBlockBytes = 1 << 20;
    private const int FilterBits = 1 << 17;

    // One bit for the hash of each key. Most lookups are for keys that a memtable does not have, and this filter fits into the
    // CPU cache.
    private readonly ulong[] _filter = new ulong[FilterBits / 64];

    private readonly int _blockBytes;
    private readonly List<byte[]> _blocks = [];
    private readonly Dictionary<Place, Place> _rows;
    private readonly Dictionary<Place, Place>.AlternateLookup<HashedKey> _lookup;
    private KeyValuePair<Place, Place>[]? _sorted;
    private int _lastBlock = -1;
    private int _free;
    private int _users;

    /// <param name="expectedBytes">Size at which it is flushed.</param>
    public MemTable(long expectedBytes)
    {
        _blockBytes = (int)Math.Clamp(expectedBytes / 8, MinBlockBytes, MaxBlockBytes);
        _rows = new Dictionary<Place, Place>(new KeyComparer(this));
        _lookup = _rows.GetAlternateLookup<HashedKey>();
    }

    /// <summary>Location of bytes in the blocks; a negative length marks a tombstone.</summary>
    private readonly record struct Place(int Block, int Start, int Length)
    {
        public static Place Removed { get; } = new(0, 0, -1);
    }

    /// <summary>Size of all keys and values.</summary>
    public long Bytes { get; private set; }

    /// <summary>Number of keys, including deleted ones.</summary>
    public int Count => _rows.Count;

    /// <summary>Whether a snapshot or a cursor may still read it, so that its memory cannot be reused.</summary>
    public bool IsInUse => Volatile.Read(ref _users) > 0;

    /// <summary>Registers a reader. Only valid until the memtable is flushed.</summary>
    public void Retain() => Interlocked.Increment(ref _users);

    /// <inheritdoc/>
    public void Release() => Interlocked.Decrement(ref _users);

    public void Put(ReadOnlySpan<byte> key, ReadOnlySpan<byte> value)
    {
        ref Place place = ref CollectionsMarshal.GetValueRefOrAddDefault(_lookup, new HashedKey(key), out bool isKnown);
        if (!isKnown || place.Length != value.Length)
        {
            place = Reserve(value.Length);
        }

        value.CopyTo(_blocks[place.Block].AsSpan(place.Start));
    }

    /// <summary>Writes a tombstone.</summary>
    public void Remove(ReadOnlySpan<byte> key) => _lookup[new HashedKey(key)] = Place.Removed;

    /// <summary>Looks up a key.</summary>
    /// <param name="key">The key.</param>
    /// <param name="value">A copy of its value; null if the key was deleted.</param>
    /// <returns>Whether the memtable has a value or a tombstone of the key.</returns>
    public bool TryGet(HashedKey key, out byte[]? value)
    {
        Place place = default;
        bool isKnown = (_filter[WordOf(key.Hash)] & (1UL << key.Hash)) != 0 && _lookup.TryGetValue(key, out place);
        value = isKnown && place.Length >= 0 ? At(place).ToArray() : null;
        return isKnown;
    }

    /// <summary>
    /// Sorts the rows by key. Only valid when sealed. Threads may sort concurrently, each for itself, so that one of low priority
    /// does not block the others.
    /// </summary>
    public void Sort()
    {
        if (Volatile.Read(ref _sorted) is null)
        {
            KeyValuePair<Place, Place>[] all = [.. _rows];
            Array.Sort(all, (a, b) => At(a.Key).SequenceCompareTo(At(b.Key)));
            Volatile.Write(ref _sorted, all);
        }
    }

    /// <summary>Key of a row, by its number in key order.</summary>
    public ReadOnlySpan<byte> KeyAt(int number) => At(_sorted![number].Key);

    /// <summary>Value of a row, by its number in key order; only valid if it <see cref="Exists"/>.</summary>
    public ReadOnlySpan<byte> ValueAt(int number) => At(_sorted![number].Value);

    /// <summary>Whether a row, by its number in key order, exists; false if it was deleted.</summary>
    public bool Exists(int number) => _sorted![number].Value.Length >= 0;

    /// <summary>Copies the rows of a range, unsorted. Also valid before the memtable is sealed, under its lock.</summary>
    public MemTableCopy Copy(ReadOnlySpan<byte> from, ReadOnlySpan<byte> to)
    {
        var copy = new MemTableCopy();
        foreach ((Place place, Place value) in _rows)
        {
            ReadOnlySpan<byte> key = At(place);
            if (key.SequenceCompareTo(from) >= 0 && key.SequenceCompareTo(to) < 0)
            {
                copy.Add(key, value.Length < 0 ? default : At(value), value.Length >= 0);
            }
        }

        return copy;
    }

    /// <summary>Removes all rows and keeps the memory for reuse.</summary>
    public void Clear()
    {
        _rows.Clear();
        _filter.AsSpan().Clear();
        _blocks.RemoveAll(block => block.Length > _blockBytes);
        _sorted = null;
        (_lastBlock, _free, Bytes) = (-1, 0, 0);
    }

    // The lower six bits of the hash select the bit in the word.
    private static int WordOf(int hash) => (hash >>> 6) & ((FilterBits / 64) - 1);

    private ReadOnlySpan<byte> At(Place place) => _blocks[place.Block].AsSpan(place.Start, place.Length);

    private Place Reserve(int length)
    {
        Bytes += length;
        if (length > _blockBytes / 4)
        {
            // Large values get a block of their own, which Clear releases. Later values continue in the current block.
            _blocks.Add(GC.AllocateUninitializedArray<byte>(Math.Max(length, _blockBytes + 1)));
            return new Place(_blocks.Count - 1, 0, length);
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

        var place = new Place(_lastBlock, _free, length);
        _free += length;
        return place;
    }

    private sealed class KeyComparer(MemTable layer) : IEqualityComparer<Place>, IAlternateEqualityComparer<HashedKey, Place>
    {
        public bool Equals(Place x, Place y) => layer.At(x).SequenceEqual(layer.At(y));

        public int GetHashCode(Place place) => new HashedKey(layer.At(place)).Hash;

        public bool Equals(HashedKey key, Place place) => key.Bytes.SequenceEqual(layer.At(place));

        public int GetHashCode(HashedKey key) => key.Hash;

        public Place Create(HashedKey key)
        {
            Place place = layer.Reserve(key.Bytes.Length);
            layer._filter[WordOf(key.Hash)] |= 1UL << key.Hash;
            key.Bytes.CopyTo(layer._blocks[place.Block].AsSpan(place.Start));
            return place;
        }
    }
}
