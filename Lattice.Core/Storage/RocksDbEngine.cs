using System.Globalization;
using System.Runtime.InteropServices;
using Lattice.Core.Disk;
using Lattice.Core.Divergences;

namespace Lattice.Core.Storage;

/// <summary>
/// The state engine in production. The write-ahead log of RocksDB is off, since the node has its own. A crash loses the newest
/// writes, but never one without all later ones, and never half a batch: there is only one column family, whose memtables are
/// flushed in order.
/// </summary>
public sealed unsafe class RocksDbEngine : IStateEngine, IEngineStatistics
{
    // Twice what a compaction of the usual size may need.
    private const long ScarceBytes = 1536 << 20;
    private const long SmallBytes = 16 << 20;

    private readonly RocksDbHandle _handle;
    private readonly nint _db;
    private readonly RocksDbBlockCache _cache;
    private readonly nint _writeOptions = RocksDbLibrary.CreateWriteOptions();
    private readonly nint _readOptions = RocksDbLibrary.CreateReadOptions();
    private readonly nint _flushOptions = RocksDbLibrary.CreateFlushOptions();
    private readonly Lock _disposing = new();

    // Not the lock of the statistics, which requests for metrics wait for.
    private readonly Lock _estimating = new();
    private bool _disposed;
    private bool _isSpaceScarce;
    private double _blobCutoff = RocksDbOptions.SmallestBlobCutoff;

    private RocksDbEngine(nint db, RocksDbBlockCache cache)
    {
        (_db, _cache) = (db, cache);
        _handle = new RocksDbHandle(db);
        RocksDbLibrary.DisableWal(_writeOptions, disable: 1);

        // Otherwise a flush waits until compaction has caught up, and with it a checkpoint or a stop.
        RocksDbLibrary.AllowWriteStall(_flushOptions, 1);
    }

    /// <summary>Completes when RocksDB has released its directory; see <see cref="Dispose"/>.</summary>
    public Task Closed => _handle.Closed;

    /// <inheritdoc/>
    public long BlobBytes
    {
        get
        {
            IEngineStatistics figures = this;
            return figures.GetStatistic("rocksdb.live-blob-file-size") - figures.GetStatistic("rocksdb.live-blob-file-garbage-size");
        }
    }

    /// <summary>As of the last <see cref="AdaptToFreeMemory"/>.</summary>
    public bool IsSmall { get; private set; }

    /// <summary>Opens the engine; creates it if missing.</summary>
    /// <param name="path">Its directory.</param>
    /// <param name="options">Resource limits.</param>
    /// <exception cref="StateEngineException">The directory is in use, or the disk failed.</exception>
    /// <exception cref="StateDivergenceException">A file is damaged.</exception>
    /// <exception cref="DiskFullException">No free space to open it.</exception>
    public static RocksDbEngine Open(string path, RocksDbOptions options)
    {
        nint defaults = RocksDbLibrary.CreateOptions();
        nint native = RocksDbLibrary.CreateOptions();
        RocksDbBlockCache? cache = new(options);
        try
        {
            OtherUsers.ExcludeFromDirectory(path);
            cache.AddTo(defaults);
            RocksDbLibrary.ReadOptions(defaults, options.Text, native, out byte* error);
            RocksDbLibrary.Check(error);
            RocksDbLibrary.CompactOnDeletion(native, windowSize: 0, deletionsInWindow: 0, RocksDbOptions.CompactedDeletionRatio);
            nint opened = RocksDbLibrary.Open(native, path, out error);
            RocksDbLibrary.Check(error);
            var engine = new RocksDbEngine(opened, cache);
            cache = null;
            return engine;
        }
        catch (RocksDbException e)
        {
            throw e.Message.Contains("While lock file", StringComparison.Ordinal)
            || e.Message.Contains("lock hold by current process", StringComparison.Ordinal)
            || e.Message.Contains("Failed to create lock file", StringComparison.Ordinal)
                ? new StateEngineException(
                    $"The state in {path} is in use by another process ({e.Message}). Stop that process first; nothing was changed.",
                    e
                )
                : Translate($"The state in {path} cannot be opened", e);
        }
        finally
        {
            cache?.Dispose();
            RocksDbLibrary.DestroyOptions(defaults);
            RocksDbLibrary.DestroyOptions(native);
        }
    }

    /// <inheritdoc/>
    public StateBatch CreateBatch() => new RocksDbBatch();

    /// <inheritdoc/>
    /// <exception cref="DiskFullException">The volume is full; nothing of the batch was written.</exception>
    /// <exception cref="StateEngineException">The disk failed.</exception>
    /// <exception cref="StateDivergenceException">A file is damaged.</exception>
    public void Write(StateBatch batch)
    {
        try
        {
            RocksDbLibrary.Write(_db, _writeOptions, ((RocksDbBatch)batch).Handle, out byte* error);
            RocksDbLibrary.Check(error);
        }
        catch (RocksDbException e)
        {
            throw Translate("The state cannot be written", e);
        }
    }

    /// <inheritdoc/>
    public byte[]? Get(ReadOnlySpan<byte> key) => Get(key, _readOptions);

    /// <inheritdoc/>
    public byte[]?[] GetMany(byte[][] keys) => keys.Length == 0 ? [] : RocksDbMultiGet.Run(_db, _readOptions, keys);

    /// <inheritdoc/>
    public IStateCursor Cursor(ReadOnlyMemory<byte> from, ReadOnlyMemory<byte> to) => new RocksDbCursor(_handle, snapshot: 0, from, to);

    /// <inheritdoc/>
    public IStateCursor BoundedCursor(ReadOnlyMemory<byte> from, ReadOnlyMemory<byte> to) =>
        new RocksDbCursor(_handle, snapshot: 0, from, to, isBounded: true);

    /// <inheritdoc/>
    public IStateSnapshot Snapshot() => new RocksDbSnapshot(this, _handle);

    /// <inheritdoc/>
    /// <exception cref="DiskFullException">The volume is full; call again when there is space.</exception>
    /// <exception cref="StateEngineException">The disk failed.</exception>
    public void Flush()
    {
        try
        {
            RocksDbLibrary.Flush(_db, _flushOptions, out byte* error);
            RocksDbLibrary.Check(error);
        }
        catch (RocksDbException e)
        {
            throw Translate("The state cannot be made durable", e);
        }

        AdaptBlobCutoff();

        // RocksDB frees the deleted rows that it keeps for a snapshot only if there is a later write.
        if (((IEngineStatistics)this).GetStatistic("rocksdb.num-snapshots") > 0)
        {
            WriteNothing();
        }
    }

    /// <inheritdoc/>
    public long ApproximateSize(uint group, uint epoch)
    {
        lock (_estimating)
        {
            return _disposed ? 0 : new GroupSizeEstimator(this, _handle, _db).Estimate(group, epoch);
        }
    }

    /// <inheritdoc/>
    public long ApproximateStoredBytes(byte[] from, byte[] to) =>
        new GroupSizeEstimator(this, _handle, _db).SizeOfRange(from, to, includeMemTables: false);

    /// <inheritdoc/>
    public void Compact(byte[] from, byte[] to, Func<long> spareBytes, CancellationToken cancellation) =>
        new RocksDbCompaction(this, _db, from, to).Run(spareBytes, cancellation);

    /// <inheritdoc/>
    public void Rewrite(CancellationToken cancellation)
    {
        new RocksDbCompaction(this, _db, from: [0], to: [byte.MaxValue, byte.MaxValue]).Rewrite(cancellation);
        cancellation.ThrowIfCancellationRequested();

        // The manifest has the first and the last key of each former file. With these limits, the next flush begins a new one.
        LimitManifest(bytes: 1, growthPercent: 0);
        try
        {
            WriteNothing();
            Flush();
        }
        finally
        {
            LimitManifest(RocksDbOptions.ManifestBytes, growthPercent: 500);
        }
    }

    /// <inheritdoc/>
    public void AdaptToFreeSpace(long freeBytes)
    {
        bool isScarce = freeBytes < ScarceBytes;
        if (
            isScarce != _isSpaceScarce
            && RocksDbOptions
                .CompactionSizes(isScarce)
                .All(option => TrySetOption(option.Name, option.Value.ToString(CultureInfo.InvariantCulture)))
        )
        {
            _isSpaceScarce = isScarce;
        }
    }

    /// <inheritdoc/>
    public void AdaptToFreeMemory()
    {
        IEngineStatistics figures = this;
        IsSmall = figures.GetStatistic("rocksdb.total-sst-files-size") + BlobBytes < SmallBytes;
        long others =
            GC.GetGCMemoryInfo().TotalCommittedBytes
            + figures.GetStatistic("rocksdb.size-all-mem-tables")
            + figures.GetStatistic("rocksdb.estimate-table-readers-mem");
        lock (_estimating)
        {
            if (!_disposed)
            {
                _cache.Adapt(others);
            }
        }
    }

    /// <inheritdoc/>
    long IEngineStatistics.GetStatistic(string name)
    {
        lock (_disposing)
        {
            byte* text = _disposed ? null : RocksDbLibrary.Property(_db, name);
            if (text == null)
            {
                return 0;
            }

            _ = long.TryParse(
                MemoryMarshal.CreateReadOnlySpanFromNullTerminated(text),
                NumberStyles.None,
                CultureInfo.InvariantCulture,
                out long value
            );
            RocksDbLibrary.Free(text);
            return value;
        }
    }

    /// <summary>
    /// Closes the engine once the last snapshot and cursor are disposed. Writes that were not flushed are lost, as in a crash.
    /// </summary>
    public void Dispose()
    {
        lock (_estimating)
            lock (_disposing)
            {
                if (_disposed)
                {
                    return;
                }

                _disposed = true;
                RocksDbLibrary.DestroyWriteOptions(_writeOptions);
                RocksDbLibrary.DestroyReadOptions(_readOptions);
                RocksDbLibrary.DestroyFlushOptions(_flushOptions);
                _cache.Dispose();
                _handle.Dispose();
            }
    }

    /// <summary>No row has this key.</summary>
    private void WriteNothing()
    {
        using StateBatch batch = CreateBatch();
        batch.Delete([byte.MaxValue]);
        Write(batch);
    }

    private void LimitManifest(int bytes, int growthPercent)
    {
        try
        {
            string[] values = [bytes.ToString(CultureInfo.InvariantCulture), growthPercent.ToString(CultureInfo.InvariantCulture)];
            RocksDbLibrary.SetDatabaseOptions(_db, 2, ["max_manifest_file_size", "max_manifest_space_amp_pct"], values, out byte* error);
            RocksDbLibrary.Check(error);
        }
        catch (RocksDbException e)
        {
            throw Translate("The state cannot be written", e);
        }
    }

    private void AdaptBlobCutoff()
    {
        IEngineStatistics figures = this;
        double wanted = RocksDbOptions.NextBlobCutoff(
            _blobCutoff,
            figures.GetStatistic("rocksdb.live-blob-file-size"),
            figures.GetStatistic("rocksdb.live-blob-file-garbage-size")
        );
        if (wanted != _blobCutoff && TrySetOption(RocksDbOptions.BlobCutoffOption, wanted.ToString(CultureInfo.InvariantCulture)))
        {
            _blobCutoff = wanted;
        }
    }

    /// <returns>False: RocksDB could not record the change, for example on a full disk.</returns>
    private bool TrySetOption(string name, string value)
    {
        RocksDbLibrary.SetOptions(_db, 1, [name], [value], out byte* error);
        RocksDbLibrary.Free(error);
        return error == null;
    }

    /// <summary>Reads a value. Copies it only once, from RocksDB's pinned memory into an array of the right size.</summary>
    internal byte[]? Get(ReadOnlySpan<byte> key, nint with)
    {
        nint pinned;
        fixed (byte* start = key)
        {
            pinned = RocksDbLibrary.GetPinned(_db, with, RocksDbLibrary.AddressOf(start), (nuint)key.Length, out byte* error);
            CheckRead(error);
        }

        if (pinned == 0)
        {
            return null;
        }

        try
        {
            byte* value = RocksDbLibrary.PinnedValue(pinned, out nuint length);
            byte[] copy = GC.AllocateUninitializedArray<byte>(checked((int)length));
            new ReadOnlySpan<byte>(value, copy.Length).CopyTo(copy);
            return copy;
        }
        finally
        {
            RocksDbLibrary.DestroyPinned(pinned);
        }
    }

    /// <summary>Throws the error of a read, if there was one.</summary>
    internal static void CheckRead(byte* error)
    {
        try
        {
            RocksDbLibrary.Check(error);
        }
        catch (RocksDbException e)
        {
            throw Translate("The state cannot be read", e);
        }
    }

    /// <summary>Translates an error of RocksDB, which contains the system's error text, into an exception.</summary>
    internal static Exception Translate(string what, RocksDbException e)
    {
        // RocksDB recovers from a full disk by itself, but not from an exceeded quota: it has to be reopened.
        if (e.Message.Contains("quota exceeded", StringComparison.OrdinalIgnoreCase))
        {
            return new StateEngineException(
                $"{what}: the disk quota of the user that runs the node is used up ({e.Message}). The node has to "
                    + "stop; its data is intact. Free some space or raise the quota ('quota -s' shows it), then start "
                    + "the node again.",
                e
            );
        }

        if (e.Message.Contains("No space", StringComparison.OrdinalIgnoreCase))
        {
            return new DiskFullException($"{what}: the volume is full ({e.Message}).", e);
        }

        if (
            e.Message.Contains("Too many open files", StringComparison.Ordinal)
            || e.Message.Contains("Cannot allocate memory", StringComparison.Ordinal)
        )
        {
            return new ResourceShortageException(
                $"{what}: the system has no file descriptor or memory left ({e.Message}). See 'ulimit -n' and LimitNOFILE of the service.",
                e
            );
        }

        return e.Message.StartsWith("Corruption", StringComparison.Ordinal)
            ? new StateDivergenceException(
                new Divergence
                {
                    Kind = DivergenceKind.StateFile,
                    Phase = DivergencePhase.Read,
                    Group = null,
                    Message = $"{what}: {e.Message}.",
                }
            )
            : new StateEngineException(
                $"{what}: {e.Message}. The node has to stop; see the operating system's log for errors of the disk.",
                e
            );
    }
}

/// <summary>The state engine failed. The message gives the cause, the consequence and the remedy.</summary>
public sealed class StateEngineException(string message, Exception inner) : Exception(message, inner);
