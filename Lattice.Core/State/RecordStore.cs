using Lattice.Core.Divergences;
using Lattice.Core.Storage;
using Lattice.Core.Telemetry;

namespace Lattice.Core.State;

/// <summary>The committed records of one epoch of a group: a cache in front of the engine. Used by the group's loop.</summary>
internal sealed class RecordStore(IStateEngine engine, StateKeys keys, RecordCache cache, CacheReads reads)
{
    // The snapshot to read from; null to read the current state.
    private IStateSnapshot? _snapshot;

    private readonly ulong _scope = ((ulong)keys.Group << 32) | keys.Epoch;

    // Rows that commands have read from the engine since the last commit, until the reference model takes them.
    private Dictionary<byte[], byte[]?>? _shared;

    public StateKeys Keys => keys;

    public IStateEngine Engine => engine;

    private IStateReader Reader => _snapshot is null ? engine : _snapshot;

    /// <summary>The same records as of a snapshot. Supports only <see cref="Read"/> and <see cref="Cursor"/>.</summary>
    public RecordStore AsOf(IStateSnapshot then) => new(engine, keys, cache, reads) { _snapshot = then };

    /// <summary>Returns the record of a key, even if it has expired.</summary>
    /// <param name="alwaysCache">False: the cache decides whether it admits the record.</param>
    /// <exception cref="StateDivergenceException">The cached or stored record is damaged.</exception>
    public StateRecord Read(ReadOnlySpan<byte> key, bool alwaysCache = true)
    {
        if (_snapshot is not null)
        {
            // The cache holds the current records, not those of the snapshot.
            return new StateRecord(ReadStored(key));
        }

        if (ReadCached(key) is { } cached)
        {
            reads.CountHit();
            return new StateRecord(cached);
        }

        reads.Miss();
        byte[]? row = ReadStored(key);
        if (row is not null && (alwaysCache || cache.Admits(_scope, key)))
        {
            cache.Set(_scope, key.ToArray(), row);
        }

        return new StateRecord(row);
    }

    /// <summary>
    /// Like <see cref="Read"/>, for a command, but does not add the record to the cache. The newest rows are in memory anyway,
    /// and cached records that are soon replaced cost the garbage collector the most.
    /// </summary>
    public StateRecord ReadToWrite(ReadOnlySpan<byte> key)
    {
        if (ReadCached(key) is { } cached)
        {
            return new StateRecord(cached);
        }

        byte[]? row = engine.Get(keys.Record(key));
        _shared?[key.ToArray()] = row;
        return Checked(key, row);
    }

    /// <summary>
    /// Like <see cref="ReadStored"/>, but returns only the beginning of a large value. For the reference model: a row that a command has
    /// just read from the engine is not read again, but its hash is checked again.
    /// </summary>
    /// <exception cref="StateDivergenceException">The stored record is damaged.</exception>
    public StateRecord ReadStoredToWrite(ReadOnlySpan<byte> key)
    {
        _shared ??= new(ByteKeyComparer.Instance);
        bool isRead = _shared.GetAlternateLookup<ReadOnlySpan<byte>>().Remove(key, out _, out byte[]? row);
        return Checked(key, isRead ? row : engine.Get(keys.Record(key)));
    }

    /// <summary>Returns the row of a record from the engine, without the cache; null if there is none.</summary>
    /// <exception cref="StateDivergenceException">The stored record is damaged.</exception>
    public byte[]? ReadStored(ReadOnlySpan<byte> key)
    {
        byte[]? row = RecordRows.Get(Reader, keys.Record(key));
        return row is null || StateRecord.IsSound(keys.Group, key, row) ? row : throw StoredDamaged(key, row);
    }

    /// <summary>Verifies the row at a cursor before it is returned to a client.</summary>
    /// <exception cref="StateDivergenceException">The row is damaged.</exception>
    public void Check(ReadOnlySpan<byte> key, ReadOnlySpan<byte> row)
    {
        if (!StateRecord.IsSound(keys.Group, key, row))
        {
            throw StoredDamaged(key, row.ToArray());
        }
    }

    /// <summary>
    /// Returns the cached and the stored copy of a record if they differ; null if they are equal or the record is not cached.
    /// </summary>
    public (byte[] Cached, byte[]? Stored)? FindIncoherent(ReadOnlySpan<byte> key)
    {
        if (!cache.TryGet(_scope, key, out byte[]? row))
        {
            return null;
        }

        byte[]? stored = RecordRows.Get(engine, keys.Record(key));
        return stored is not null && row.AsSpan().SequenceEqual(stored) ? null : (row, stored);
    }

    /// <summary>Verifies every cached record. Thread-safe.</summary>
    /// <exception cref="StateDivergenceException">A cached record is damaged.</exception>
    public void CheckCached()
    {
        if (FindDamagedInCache() is { } damaged)
        {
            throw CacheDamaged(DivergencePhase.Scrub, damaged.Key, damaged.Row);
        }
    }

    /// <summary>Returns the first damaged record in the cache; null if there is none. Thread-safe.</summary>
    public (byte[] Key, byte[] Row)? FindDamagedInCache() => cache.Find(_scope, (key, row) => !StateRecord.IsSound(keys.Group, key, row));

    /// <summary>A cursor over the records from a key (inclusive) to a key (exclusive; empty for no end).</summary>
    /// <param name="isBounded">See <see cref="IStateReader.BoundedCursor"/>.</param>
    public IStateCursor Cursor(ReadOnlySpan<byte> from, ReadOnlySpan<byte> to, bool isBounded = false)
    {
        byte[] first = keys.Record(from).ToArray();
        byte[] end = to.IsEmpty ? keys.End(RowKind.Record) : keys.Record(to).ToArray();
        return isBounded ? RecordRows.BoundedCursor(Reader, first, end) : RecordRows.Cursor(Reader, first, end);
    }

    /// <summary>
    /// Forgets the copies of records that were written. Updating the cache is not worth the cost, since the newest rows are in
    /// memory anyway.
    /// </summary>
    public void Invalidate(IEnumerable<byte[]> written)
    {
        _shared?.Clear();
        foreach (byte[] key in written)
        {
            cache.Remove(_scope, key);
        }
    }

    /// <summary>Flips a bit of a cached record, for fault injection; returns its key.</summary>
    public byte[]? FlipCachedBit(Random random) => cache.FlipBit(_scope, random);

    /// <summary>Overwrites a stored record without updating its digest or the indexes, for fault injection.</summary>
    public void Overwrite(byte[] key, byte[] row)
    {
        Invalidate([key]);
        using StateBatch batch = engine.CreateBatch();
        RecordRows.Put(batch, keys, key, row, wasLarge: true);
        engine.Write(batch);
    }

    private StateRecord Checked(ReadOnlySpan<byte> key, byte[]? row) =>
        row is null ? default
        : RecordRows.TryReadHead(keys.Record(key), row, out StateRecord head) ? head
        : StateRecord.IsSound(keys.Group, key, row) ? new StateRecord(row)
        : throw StoredDamaged(key, row);

    private byte[]? ReadCached(ReadOnlySpan<byte> key) =>
        !cache.TryGet(_scope, key, out byte[]? row) ? null
        : StateRecord.IsSound(keys.Group, key, row) ? row
        : throw CacheDamaged(DivergencePhase.Read, key, row);

    private StateDivergenceException CacheDamaged(DivergencePhase phase, ReadOnlySpan<byte> key, byte[] row)
    {
        // Not the shared keys: their buffer belongs to the group's loop.
        byte[]? stored = RecordRows.Get(engine, new StateKeys(keys.Group, keys.Epoch).Record(key));
        bool storedIsSound = stored is not null && StateRecord.IsSound(keys.Group, key, stored);
        return new StateDivergenceException(
            new Divergence
            {
                Kind = DivergenceKind.CacheChecksum,
                Phase = phase,
                Group = keys.Group,
                Message = $"A cached record of group {keys.Group} is damaged: its checksum does not match.",
                Buckets = [new DivergentBucket(DigestTable.BucketOf(key))],
                Records = [new DivergentRecord(key.ToArray(), row, stored, storedIsSound)],
                Checks = new DivergenceChecks
                {
                    ReadRepeatedAgrees = storedIsSound,
                    CacheAgreesWithStore = row.AsSpan().SequenceEqual(stored),
                    RecordChecksumsHold = storedIsSound,
                },
            }
        );
    }

    private StateDivergenceException StoredDamaged(ReadOnlySpan<byte> key, byte[] row)
    {
        byte[]? again = RecordRows.Get(Reader, keys.Record(key));
        bool isSoundNow = again is not null && StateRecord.IsSound(keys.Group, key, again);
        return new StateDivergenceException(
            new Divergence
            {
                Kind = DivergenceKind.RecordChecksum,
                Phase = DivergencePhase.Read,
                Group = keys.Group,
                Message = $"A stored record of group {keys.Group} is damaged: its checksum does not match.",
                Buckets = [new DivergentBucket(DigestTable.BucketOf(key))],
                Records = [new DivergentRecord(key.ToArray(), row, isSoundNow ? again : null, isSoundNow)],
                Checks = new DivergenceChecks { ReadRepeatedAgrees = isSoundNow, RecordChecksumsHold = false },
            }
        );
    }
}
