using Lattice.Core.Disk;

namespace Lattice.Core.Storage;

/// <summary>
/// Keeps the latest writes in memtables and flushes them to the inner engine in large sorted batches. Most rows that a write
/// changes (digests of buckets, sessions, frequently written records) soon change again, and a RocksDB memtable is several times
/// slower. Memtables are flushed whole and in order, so the inner engine always holds a prefix of all writes. The node's log has
/// the writes that a crash loses here.
/// </summary>
internal sealed class BufferedStateEngine : IStateEngine
{
    // If more sealed memtables wait, a writer has to flush them itself. Snapshots seal smaller ones, which are flushed above this
    // number too.
    private const int MaxSealed = 4;

    // Number of flushed memtables that still answer reads: rows that are written often are read often, and a memtable is many
    // times faster than RocksDB.
    private const int MaxFlushed = 3;

    private readonly IStateEngine _inner;
    private readonly long _memTableBytes;
    private readonly Action _memTableFull;

    // Held while flushing. Taken before the gate.
    private readonly Lock _flushGate = new();
    private readonly Lock _gate = new();

    // Cursors read the newest memtable in place. A write to a key that one of them covers seals it first.
    private readonly List<(MemTableRange Rows, byte[] From, byte[] To)> _cursors = [];

    // Batch for flushing. Kept, since the system is slow to provide new memory.
    private StateBatch? _flushBatch;

    // The newest first; all others are sealed. The array is replaced, never changed, so that snapshots can keep it.
    private MemTable[] _memTables;

    // The newest first.
    private MemTable[] _flushed = [];
    private MemTable? _spare;
    private long _sealedBytes;
    private volatile bool _isDiskFull;

    // The failure that left a batch half written: nothing after it may reach the inner engine.
    private volatile Exception? _broken;

    /// <summary>Creates an empty buffer.</summary>
    /// <param name="inner">The inner engine; the caller disposes it.</param>
    /// <param name="memTableBytes">Size of a memtable, in bytes, at which it should be flushed.</param>
    /// <param name="memTableFull">Called at that size: the caller should soon call <see cref="FlushMemTables"/>, outside the groups'
    /// loops.</param>
    public BufferedStateEngine(IStateEngine inner, long memTableBytes, Action memTableFull) =>
        (_inner, _memTableBytes, _memTableFull, _memTables) = (inner, memTableBytes, memTableFull, [new MemTable(memTableBytes)]);

    public ReadLatency Reads { get; init; } = new(TimeProvider.System);

    public bool WaitsForDisk => Reads.WaitsForDisk && !_inner.IsSmall;

    /// <summary>Whether so many memtables wait for the inner engine that further writes would soon block.</summary>
    public bool IsBehind => !_isDiskFull && UnflushedBytes >= (MaxSealed - 1) * _memTableBytes;

    private long UnflushedBytes => Volatile.Read(ref _sealedBytes) + Volatile.Read(ref _memTables)[0].Bytes;

    /// <inheritdoc/>
    public StateBatch CreateBatch() => new RowBatch();

    /// <inheritdoc/>
    /// <exception cref="DiskFullException">The inner engine accepts no more writes; nothing of the batch was written.</exception>
    public void Write(StateBatch batch)
    {
        var rows = (RowBatch)batch;
        if (rows.HasRanges)
        {
            WriteThrough(rows);
            return;
        }

        if (_isDiskFull || MustWait(rows))
        {
            FlushMemTables();
        }

        bool isEnough;
        lock (_gate)
        {
            if (IsCoveredByCursor(rows))
            {
                Seal();
            }

            MemTable newest = _memTables[0];
            bool wasEnough = newest.Bytes >= _memTableBytes;
            try
            {
                rows.WriteTo(newest);
            }
            catch (Exception e)
            {
                _broken = e;
                throw;
            }

            isEnough = !wasEnough && newest.Bytes >= _memTableBytes;
            if (wasEnough && newest.Bytes >= 2 * _memTableBytes)
            {
                // No flush has begun: seal the memtable, so that it counts as waiting.
                Seal();
            }
        }

        if (isEnough)
        {
            _memTableFull();
        }
    }

    /// <inheritdoc/>
    public byte[]? Get(ReadOnlySpan<byte> key) => TryGetBuffered(key, out byte[]? value) ? value : Reads.Get(_inner, key);

    /// <inheritdoc/>
    public byte[]?[] GetMany(byte[][] keys)
    {
        byte[]?[] values = new byte[keys.Length][];
        int[] unknown = [.. Enumerable.Range(0, keys.Length).Where(i => !TryGetBuffered(keys[i], out values[i]))];
        foreach ((int i, byte[]? value) in unknown.Zip(Reads.GetMany(_inner, Array.ConvertAll(unknown, i => keys[i]))))
        {
            values[i] = value;
        }

        return values;
    }

    private bool TryGetBuffered(ReadOnlySpan<byte> key, out byte[]? value)
    {
        var hashed = new HashedKey(key);
        bool isKnown = false;
        value = null;
        lock (_gate)
        {
            for (int i = 0; i < _memTables.Length && !isKnown; i++)
            {
                isKnown = _memTables[i].TryGet(hashed, out value);
            }

            for (int i = 0; i < _flushed.Length && !isKnown; i++)
            {
                isKnown = _flushed[i].TryGet(hashed, out value);
            }
        }

        if (isKnown && Reads.WaitsForDisk)
        {
            Reads.CountHit();
        }

        return isKnown;
    }

    /// <inheritdoc/>
    public IStateCursor Cursor(ReadOnlyMemory<byte> from, ReadOnlyMemory<byte> to) => Cursor(from, to, isBounded: false);

    /// <inheritdoc/>
    public IStateCursor BoundedCursor(ReadOnlyMemory<byte> from, ReadOnlyMemory<byte> to) => Cursor(from, to, isBounded: true);

    private MergingCursor Cursor(ReadOnlyMemory<byte> from, ReadOnlyMemory<byte> to, bool isBounded)
    {
        // Never flushes: reads have to work even while the inner engine accepts no writes.
        MemTableRange rows;
        MemTable[] older;
        IStateCursor below;
        lock (_gate)
        {
            below = isBounded ? _inner.BoundedCursor(from, to) : _inner.Cursor(from, to);
            MemTable newest = _memTables[0];
            rows = new MemTableRange(newest, from.Span, to.Span, isExclusive: !newest.IsInUse);
            newest.Retain();
            _cursors.RemoveAll(static cursor => cursor.Rows.IsReleased);
            _cursors.Add((rows, from.ToArray(), to.ToArray()));
            older = RetainSealed();
        }

        return new MergingCursor([rows, .. MemTableRange.Of(older, from, to)], below);
    }

    /// <inheritdoc/>
    public IStateSnapshot Snapshot()
    {
        MergedSnapshot view;
        bool isEnough;
        lock (_gate)
        {
            // Both under the gate: a memtable that is flushed meanwhile is in at least one of them, and a newer one in neither.
            Seal();
            view = new MergedSnapshot(RetainSealed(), _inner.Snapshot());
            isEnough = _memTables.Length > MaxSealed;
        }

        if (isEnough)
        {
            _memTableFull();
        }

        return view;
    }

    /// <inheritdoc/>
    /// <exception cref="DiskFullException">The inner engine accepts no more writes. Nothing is lost; call again later.</exception>
    public void FlushIfBehind()
    {
        if (UnflushedBytes >= 2 * _memTableBytes)
        {
            FlushMemTables();
        }
    }

    /// <summary>Flushes everything that was written before the call. Blocks.</summary>
    /// <exception cref="DiskFullException">The inner engine accepts no more writes. Nothing is lost; call again later.</exception>
    public void FlushMemTables()
    {
        lock (_flushGate)
        {
            lock (_gate)
            {
                Seal();
            }

            FlushSealed();
        }
    }

    /// <inheritdoc/>
    public void Flush()
    {
        FlushMemTables();
        _inner.Flush();
    }

    /// <inheritdoc/>
    public long ApproximateSize(uint group, uint epoch) => _inner.ApproximateSize(group, epoch);

    /// <summary>Discards everything that is not flushed, as a crash does.</summary>
    public void Dispose()
    {
        lock (_flushGate)
        {
            Release();
            lock (_gate)
            {
                _memTables = [new MemTable(_memTableBytes)];
                (_flushed, _spare) = ([], null);
            }
        }
    }

    /// <summary>
    /// Writes a batch that deletes ranges directly to the inner engine, after all earlier writes. Other writers wait; this only
    /// happens when a state is replaced.
    /// </summary>
    private void WriteThrough(RowBatch rows)
    {
        lock (_flushGate)
        {
            // Flushes most of the data before the gate blocks readers.
            FlushMemTables();
            lock (_gate)
            {
                Seal();
                FlushSealed();
                using StateBatch batch = _inner.CreateBatch();
                rows.WriteTo(batch);
                _inner.Write(batch);
                _flushed = [];
            }
        }
    }

    /// <summary>The system group writes little, and the cluster's membership must not wait for the writes of clients.</summary>
    private bool MustWait(RowBatch rows)
    {
        long sealedTables = Volatile.Read(ref _sealedBytes) / _memTableBytes;
        return sealedTables >= MaxSealed
            && (sealedTables >= 4 * MaxSealed || !rows.Touches(StateKeys.EpochStart(0, 0), StateKeys.EpochStart(1, 0)));
    }

    private void FlushSealed()
    {
        if (_broken is { } cause)
        {
            throw new InvalidOperationException("A batch was written to memory only in part, so the state cannot be flushed.", cause);
        }

        if (_isDiskFull)
        {
            // An empty batch tests whether the inner engine accepts writes again, at less cost than a whole memtable.
            using StateBatch nothing = _inner.CreateBatch();
            _inner.Write(nothing);
        }

        while (Oldest() is { } layer)
        {
            Write(layer);
            MemTable? unused;
            lock (_gate)
            {
                _memTables = _memTables[..^1];
                _sealedBytes -= layer.Bytes;
                unused = Keep(layer);
            }

            if (unused is not null)
            {
                // Slow, so outside the gate that readers wait for.
                unused.Clear();
                lock (_gate)
                {
                    _spare = unused;
                }
            }
        }
    }

    private void Write(MemTable layer)
    {
        StateBatch batch = _flushBatch ??= _inner.CreateBatch();
        batch.Clear();
        SortedRows rows = layer.Sort(prefix: default);
        for (int i = 0; i < rows.Count; i++)
        {
            if (rows.Exists(i))
            {
                batch.Put(rows.KeyAt(i), rows.ValueAt(i));
            }
            else
            {
                batch.Delete(rows.KeyAt(i));
            }
        }

        try
        {
            _inner.Write(batch);
            _isDiskFull = false;
        }
        catch (DiskFullException)
        {
            _isDiskFull = true;
            throw;
        }

        if (layer.Bytes > 2 * _memTableBytes)
        {
            // An unusually large batch is not kept.
            Release();
        }
    }

    private void Release()
    {
        _flushBatch?.Dispose();
        _flushBatch = null;
    }

    private MemTable? Oldest()
    {
        lock (_gate)
        {
            return _memTables.Length > 1 ? _memTables[^1] : null;
        }
    }

    /// <summary>Requires the gate.</summary>
    private bool IsCoveredByCursor(RowBatch rows)
    {
        _cursors.RemoveAll(static cursor => cursor.Rows.IsReleased);
        foreach ((_, byte[] from, byte[] to) in _cursors)
        {
            if (rows.Touches(from, to))
            {
                return true;
            }
        }

        return false;
    }

    private MemTable[] RetainSealed()
    {
        MemTable[] viewed = _memTables[1..];
        foreach (MemTable layer in viewed)
        {
            layer.Retain();
        }

        return viewed;
    }

    /// <summary>
    /// Keeps a flushed memtable for reads instead of the oldest one. Returns the oldest if it can be reused. Requires the gate.
    /// </summary>
    private MemTable? Keep(MemTable layer)
    {
        MemTable? oldest = _flushed.Length == MaxFlushed ? _flushed[^1] : null;
        _flushed = [layer, .. oldest is null ? _flushed : _flushed[..^1]];
        return oldest is { IsInUse: false } ? oldest : null;
    }

    /// <summary>Seals the newest memtable unless it is empty. Requires the gate.</summary>
    private void Seal()
    {
        if (_memTables[0].Count > 0)
        {
            _sealedBytes += _memTables[0].Bytes;
            _memTables = [_spare ?? new MemTable(_memTableBytes), .. _memTables];
            _spare = null;
            _cursors.Clear();
        }
    }
}
