using System.Diagnostics.CodeAnalysis;
using Lattice.Core.Divergences;
using Lattice.Core.Storage;
using Lattice.Core.Telemetry;

namespace Lattice.Core.State;

/// <summary>The committed records of one epoch of a group: caches in front of the engine. Used by the group's loop.</summary>
internal sealed class RecordStore(IStateEngine engine, StateKeys keys, RecordCache cache, CacheReads reads)
{
    // The snapshot to read from; null to read the current state.
    private IStateSnapshot? _snapshot;

    private readonly ulong _scope = ((ulong)keys.Group << 32) | keys.Epoch;

    // Rows that commands have read from the engine since the last commit, which the reference model does not read again.
    private Dictionary<byte[], byte[]?>? _shared;

    public StateKeys Keys => keys;

    public IStateEngine Engine => engine;

    /// <summary>Null: every write reads the row that it replaces.</summary>
    public GroupHeads? Heads { get; init; }

    public PrefetchedRows Prefetched { get; } = new();

    public EmptyRanges Empty { get; } = new();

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
        byte[]? row = CheckedWhole(key, ReadRow(key));

        // The hash of a row cannot show that the disk has returned an outdated one, or none.
        if (Heads?.Find(key) is { Exists: true } head && !HasHash(row, head.Hash))
        {
            throw RecordDamage.OfHead(keys, DivergencePhase.Read, key, row);
        }

        if (row is null)
        {
            return default;
        }

        Heads?.Set(key, new StateRecord(row));
        if (alwaysCache || cache.Admits(_scope, key))
        {
            cache.Set(_scope, key.ToArray(), row);
        }

        return new StateRecord(row);
    }

    /// <summary>
    /// Like <see cref="Read"/>, for a command. The record may lack its value (<see cref="Complete"/>), and is not added to the cache. The
    /// newest rows are in memory anyway, and cached records that are soon replaced cost the garbage collector the most.
    /// </summary>
    public StateRecord ReadToWrite(ReadOnlySpan<byte> key) =>
        ReadCached(key) is { } cached ? new StateRecord(cached)
        : Heads?.Find(key) is { Exists: true } head ? head
        : Checked(key, ReadShared(key));

    /// <summary>
    /// Like <see cref="ReadToWrite"/>, without the cache of records. For the reference model: a row that a command has just read from the
    /// engine is not read again, but its hash is checked again.
    /// </summary>
    /// <exception cref="StateDivergenceException">The stored record or its head is damaged.</exception>
    public StateRecord ReadStoredToWrite(ReadOnlySpan<byte> key)
    {
        _shared ??= new(ByteKeyComparer.Instance);
        return _shared.GetAlternateLookup<ReadOnlySpan<byte>>().TryGetValue(key, out byte[]? row) ? Checked(key, row)
            : Heads?.Find(key) is { Exists: true } head ? head
            : Checked(key, ReadRow(key));
    }

    /// <summary>Returns the whole row of a committed record of which a command has only the head.</summary>
    /// <exception cref="StateDivergenceException">The stored record is damaged, or is not the one with this hash.</exception>
    public byte[] Complete(ReadOnlySpan<byte> key, UInt128 hash)
    {
        byte[]? row = CheckedWhole(key, ReadShared(key));
        return HasHash(row, hash) ? row : throw RecordDamage.OfHead(keys, DivergencePhase.Apply, key, row);
    }

    /// <summary>Returns the row of a record from the engine, without the cache; null if there is none.</summary>
    /// <exception cref="StateDivergenceException">The stored record is damaged.</exception>
    public byte[]? ReadStored(ReadOnlySpan<byte> key) => CheckedWhole(key, Reader.Get(keys.Record(key)));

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
            throw RecordDamage.OfCached(engine, keys, DivergencePhase.Scrub, damaged.Key, damaged.Row);
        }
    }

    /// <summary>Returns the first damaged record in the cache; null if there is none. Thread-safe.</summary>
    public (byte[] Key, byte[] Row)? FindDamagedInCache() => cache.Find(_scope, (key, row) => !StateRecord.IsSound(keys.Group, key, row));

    /// <summary>A cursor over the records from a key (inclusive) to a key (exclusive; empty for no end).</summary>
    public IStateCursor Cursor(ReadOnlySpan<byte> from, ReadOnlySpan<byte> to) => RecordRows.Cursor(Reader, StartAt(from), EndAt(to));

    /// <summary>Like <see cref="Cursor"/>, with a <see cref="IStateReader.BoundedCursor"/>. For keys, it shows heads.</summary>
    public IStateCursor PageCursor(ReadOnlySpan<byte> from, ReadOnlySpan<byte> to, bool keysOnly) =>
        keysOnly ? Reader.BoundedCursor(StartAt(from), EndAt(to)) : RecordRows.BoundedCursor(Reader, StartAt(from), EndAt(to));

    /// <summary>Returns the verified row at a cursor. For a page of keys, that of a large record is only its head.</summary>
    /// <exception cref="StateDivergenceException">The row is damaged.</exception>
    public ReadOnlySpan<byte> RowAt(IStateCursor cursor, bool keysOnly)
    {
        if (keysOnly && RecordRows.TryReadHead(cursor.Key, cursor.Value, out StateRecord head))
        {
            return head.Row.Span;
        }

        Check(cursor.Key[StateKeys.PrefixSize..], cursor.Value);
        return cursor.Value;
    }

    /// <summary>
    /// Called after a record was written to the engine. Updating the cache of records is not worth the cost, since the newest rows are in
    /// memory anyway.
    /// </summary>
    /// <param name="key">Its key.</param>
    /// <param name="now">No record: it was deleted.</param>
    public void Written(byte[] key, StateRecord now)
    {
        cache.Remove(_scope, key);
        Prefetched.Withdraw(key);
        Heads?.Set(key, now);
        Empty.EndBefore(key);
    }

    /// <summary>Called when records were written to the engine.</summary>
    public void ForgetReads() => _shared?.Clear();

    /// <summary>Flips a bit of a cached record, for fault injection; returns its key.</summary>
    public byte[]? FlipCachedBit(Random random) => cache.FlipBit(_scope, random);

    /// <summary>Overwrites a stored record without updating its digest or the indexes, for fault injection.</summary>
    public void Overwrite(byte[] key, byte[] row)
    {
        ForgetReads();
        Written(key, default);
        using StateBatch batch = engine.CreateBatch();
        RecordRows.Put(batch, keys, key, row, wasLarge: true);
        engine.Write(batch);
    }

    private static bool HasHash([NotNullWhen(true)] byte[]? row, UInt128 hash) => row is not null && new RowView(row).Hash == hash;

    private byte[] StartAt(ReadOnlySpan<byte> from) => keys.Record(from).ToArray();

    private byte[] EndAt(ReadOnlySpan<byte> to) => to.IsEmpty ? keys.End(RowKind.Record) : keys.Record(to).ToArray();

    private byte[]? ReadRow(ReadOnlySpan<byte> key) => Prefetched.TryTake(key, out byte[]? row) ? row : engine.Get(keys.Record(key));

    private byte[]? ReadShared(ReadOnlySpan<byte> key)
    {
        if (_shared is null)
        {
            return ReadRow(key);
        }

        var shared = _shared.GetAlternateLookup<ReadOnlySpan<byte>>();
        return shared.TryGetValue(key, out byte[]? row) ? row : shared[key] = ReadRow(key);
    }

    private byte[]? CheckedWhole(ReadOnlySpan<byte> key, byte[]? stored)
    {
        byte[]? row = stored is null ? null : RecordRows.Whole(Reader, keys.Record(key), stored);
        return row is null || StateRecord.IsSound(keys.Group, key, row) ? row : throw StoredDamaged(key, row);
    }

    private StateRecord Checked(ReadOnlySpan<byte> key, byte[]? row) =>
        row is null ? default
        : RecordRows.TryReadHead(keys.Record(key), row, out StateRecord head) ? head
        : StateRecord.IsSound(keys.Group, key, row) ? new StateRecord(row)
        : throw StoredDamaged(key, row);

    private byte[]? ReadCached(ReadOnlySpan<byte> key) =>
        !cache.TryGet(_scope, key, out byte[]? row) ? null
        : StateRecord.IsSound(keys.Group, key, row) ? row
        : throw RecordDamage.OfCached(engine, keys, DivergencePhase.Read, key, row);

    private StateDivergenceException StoredDamaged(ReadOnlySpan<byte> key, byte[] row) => RecordDamage.OfStored(Reader, keys, key, row);
}
