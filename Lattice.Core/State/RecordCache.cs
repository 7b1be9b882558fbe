using System.IO.Hashing;
using BitFaster.Caching;
using BitFaster.Caching.Lru;
using Lattice.Core.Storage;

namespace Lattice.Core.State;

/// <summary>
/// Recently read records of all groups of a node, as the engine stores them. A group's loop reads and writes only its own
/// records, after the engine's batch was written, so a cached record is never older than the stored one. A snapshot begins a new
/// epoch, which hides the records of the old state. Thread-safe.
/// <para>
/// Large records (<see cref="RecordRows.LargeValueBytes"/>) are not cached: copying them costs more than the cache saves.
/// </para>
/// </summary>
internal sealed class RecordCache
{
    // Minimum of the replacement policy.
    private const int SmallestCapacity = 3;

    private const int MaxMissed = 1 << 22;

    // Memory of a cached record beside its key and row.
    private const int Overhead = 160;

    private readonly long _maxBytes;
    private long _bytes;

    private readonly ConcurrentLru<CacheKey, byte[]>? _records;
    private readonly IAlternateLookup<CacheProbe, CacheKey, byte[]>? _lookup;

    // Hashes of recently missed keys. Groups use these fields without a lock: a lost update only changes what is cached.
    private readonly int[] _missed;
    private int _freeAdmissions;

    /// <summary>Creates an empty cache.</summary>
    /// <param name="capacity">Maximum number of records; 0 disables the cache.</param>
    /// <param name="maxBytes">Maximum size of the records.</param>
    public RecordCache(int capacity, long maxBytes = long.MaxValue)
    {
        _maxBytes = maxBytes;
        ArgumentOutOfRangeException.ThrowIfNegative(capacity);
        _missed = new int[Math.Min(capacity, MaxMissed)];
        _freeAdmissions = capacity;
        if (capacity > 0)
        {
            _records = new ConcurrentLru<CacheKey, byte[]>(
                Environment.ProcessorCount,
                Math.Max(SmallestCapacity, capacity),
                CacheKeyComparer.Instance
            );
            _records.Events.Value!.ItemRemoved += (_, removed) => Interlocked.Add(ref _bytes, -SizeOf(removed.Key.Key, removed.Value!));
            _lookup = _records.GetAlternateLookup<CacheProbe>();
        }
    }

    public int Count => _records?.Count ?? 0;

    internal bool TryGet(ulong scope, ReadOnlySpan<byte> key, [System.Diagnostics.CodeAnalysis.NotNullWhen(true)] out byte[]? row)
    {
        row = null;
        return _lookup is not null && _lookup.TryGet(new CacheProbe(scope, key), out row);
    }

    /// <summary>
    /// Records a miss, and returns whether the record is worth caching. Once the cache has filled, that takes a second miss soon after
    /// the first, as with the doorkeeper of TinyLFU. Records that are read once would only make work for the garbage collector.
    /// </summary>
    internal bool Admits(ulong scope, ReadOnlySpan<byte> key)
    {
        if (_records is null)
        {
            return false;
        }

        if (_freeAdmissions > 0)
        {
            _freeAdmissions--;
            return true;
        }

        int hash = CacheKeyComparer.Instance.GetHashCode(new CacheProbe(scope, key));
        ref int missed = ref _missed[(uint)hash % (uint)_missed.Length];
        bool isRepeated = missed == hash;
        missed = hash;
        return isRepeated;
    }

    /// <summary>Adds a record unless it is large.</summary>
    internal void Set(ulong scope, byte[] key, byte[] row)
    {
        if (_records is null || RecordRows.IsLarge(row.Length - StateRecord.HeaderSize))
        {
            return;
        }

        // An update would not report the size of the row that it replaces.
        Remove(scope, key);
        _records.AddOrUpdate(new CacheKey(scope, key), row);
        if (Interlocked.Add(ref _bytes, SizeOf(key, row)) > _maxBytes)
        {
            _records.Trim(1 + (_records.Count / 16));
        }
    }

    /// <summary>Returns the first cached record of a scope that <paramref name="isRejected"/> selects; null if there is none.</summary>
    internal (byte[] Key, byte[] Row)? Find(ulong scope, Func<byte[], byte[], bool> isRejected)
    {
        foreach ((CacheKey key, byte[] row) in _records ?? Enumerable.Empty<KeyValuePair<CacheKey, byte[]>>())
        {
            if (key.Scope == scope && isRejected(key.Key, row))
            {
                return (key.Key, row);
            }
        }

        return null;
    }

    /// <summary>
    /// Replaces a cached record of a scope by a copy with one bit flipped, for fault injection. Returns its key; null if none is
    /// cached.
    /// </summary>
    internal byte[]? FlipBit(ulong scope, Random random)
    {
        List<KeyValuePair<CacheKey, byte[]>> candidates =
        [
            .. (_records ?? Enumerable.Empty<KeyValuePair<CacheKey, byte[]>>()).Where(r => r.Key.Scope == scope),
        ];
        if (candidates.Count == 0)
        {
            return null;
        }

        (CacheKey key, byte[] row) = candidates[random.Next(candidates.Count)];
        byte[] flipped = [.. row];
        int bit = random.Next(8 * flipped.Length);
        flipped[bit / 8] ^= (byte)(1 << (bit % 8));
        _records!.AddOrUpdate(key, flipped);
        return key.Key;
    }

    internal void Remove(ulong scope, byte[] key) => _records?.TryRemove(new CacheKey(scope, key));

    /// <summary>Removes the records of a deleted replica. A later replica of the group uses the same epochs again.</summary>
    internal void RemoveGroup(uint group)
    {
        foreach (CacheKey key in _records?.Keys.Where(key => key.Scope >> 32 == group) ?? [])
        {
            _records!.TryRemove(key);
        }
    }

    private static int SizeOf(byte[] key, byte[] row) => Overhead + key.Length + row.Length;

    // The scope is a group and its epoch.
    private readonly record struct CacheKey(ulong Scope, byte[] Key);

    private readonly ref struct CacheProbe(ulong scope, ReadOnlySpan<byte> key)
    {
        public readonly ulong Scope = scope;
        public readonly ReadOnlySpan<byte> Key = key;
    }

    private sealed class CacheKeyComparer : IEqualityComparer<CacheKey>, IAlternateEqualityComparer<CacheProbe, CacheKey>
    {
        public static CacheKeyComparer Instance { get; } = new();

        public bool Equals(CacheKey x, CacheKey y) => x.Scope == y.Scope && x.Key.AsSpan().SequenceEqual(y.Key);

        public int GetHashCode(CacheKey obj) => Hash(obj.Scope, obj.Key);

        public CacheKey Create(CacheProbe alternate) => new(alternate.Scope, alternate.Key.ToArray());

        public bool Equals(CacheProbe alternate, CacheKey other) =>
            alternate.Scope == other.Scope && alternate.Key.SequenceEqual(other.Key);

        public int GetHashCode(CacheProbe alternate) => Hash(alternate.Scope, alternate.Key);

        private static int Hash(ulong scope, ReadOnlySpan<byte> key) => (int)XxHash3.HashToUInt64(key, (long)scope);
    }
}
