using System.Collections.Concurrent;
using System.IO.Hashing;
using System.Runtime.CompilerServices;
using Lattice.Core.Divergences;

namespace Lattice.Core.State;

/// <summary>
/// The heads of the records of all data groups of a node, so that a write need not read the row that it replaces. The table grows with the
/// records up to its limit, and then forgets some at random. It never says that a record is absent. Thread-safe.
/// </summary>
internal sealed class HeadTable
{
    private const int MaxShards = 1024;
    private const long ShardBytes = 1 << 20;

    private static readonly int BucketBytes = Unsafe.SizeOf<HeadBucket>();

    private readonly HeadShard[] _shards;
    private readonly ulong _seed;
    private readonly ConcurrentDictionary<uint, uint> _groupOfScope = new();
    private uint _lastScope;
    private long _generation;

    /// <param name="maxBytes">Its size at most, but it always has one bucket.</param>
    /// <param name="seed">Unknown to clients, so that they cannot choose keys with the same hash.</param>
    public HeadTable(long maxBytes, ulong seed)
    {
        int shards = (int)Math.Clamp(maxBytes / ShardBytes, 1, MaxShards);
        int maxBuckets = (int)Math.Clamp(maxBytes / shards / BucketBytes, 1, int.MaxValue / BucketBytes);
        _shards = [.. Enumerable.Range(0, shards).Select(_ => new HeadShard(this, maxBuckets))];
        _seed = seed;
    }

    /// <summary>Advances when someone begins to read heads that may be outdated by the time they arrive.</summary>
    public long Generation => Volatile.Read(ref _generation);

    public long Count => _shards.Sum(shard => (long)shard.Count);

    public long Bytes => _shards.Sum(shard => (long)shard.BucketCount) * BucketBytes;

    /// <summary>Begins the heads of a new state of a group. Those of its former state are never found again.</summary>
    public GroupHeads Open(uint group)
    {
        Close(group);
        uint scope = Interlocked.Increment(ref _lastScope);
        _groupOfScope[scope] = group;
        return new GroupHeads(this, scope);
    }

    /// <summary>Lets the next <see cref="Sweep"/> drop the heads of a group.</summary>
    public void Close(uint group)
    {
        foreach (KeyValuePair<uint, uint> scope in _groupOfScope.Where(scope => scope.Value == group))
        {
            _groupOfScope.TryRemove(scope);
        }
    }

    public bool IsOpen(uint scope) => _groupOfScope.ContainsKey(scope);

    public long BeginGeneration() => Interlocked.Increment(ref _generation);

    public HeadKey KeyOf(uint scope, ReadOnlySpan<byte> key)
    {
        UInt128 hash = XxHash128.HashToUInt128(key, (long)(_seed + scope));
        return new HeadKey((ulong)hash, (uint)(hash >> 64), scope);
    }

    public HeadShard ShardOf(HeadKey key) => _shards[((uint)key.Low * (ulong)_shards.Length) >> 32];

    /// <inheritdoc cref="HeadShard.Sweep()"/>
    /// <exception cref="StateDivergenceException">A head is damaged.</exception>
    public void Sweep() => Array.ForEach(_shards, shard => shard.Sweep());

    /// <inheritdoc cref="HeadShard.FlipBit"/>
    public bool FlipBit(Random random) => _shards[random.Next(_shards.Length)].FlipBit(random);
}
