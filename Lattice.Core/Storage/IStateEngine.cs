namespace Lattice.Core.Storage;

/// <summary>
/// An ordered key-value store with atomic batches and consistent snapshots, which holds the state of all replicas of a node:
/// RocksDB in production, a simulated engine in the simulator. It has no write-ahead log of its own. After a crash it holds a
/// prefix of the batches written, at least up to the last <see cref="Flush"/>. Thread-safe.
/// </summary>
public interface IStateEngine : IStateReader, IDisposable
{
    /// <summary>Creates an empty batch for this engine.</summary>
    StateBatch CreateBatch();

    /// <summary>Applies a batch atomically. It is visible at once, and durable after the next <see cref="Flush"/>.</summary>
    void Write(StateBatch batch);

    /// <summary>Returns the value of each key; null where there is none.</summary>
    byte[]?[] GetMany(byte[][] keys) => Array.ConvertAll(keys, key => Get(key));

    /// <summary>Opens a consistent view of everything written so far.</summary>
    IStateSnapshot Snapshot();

    /// <summary>Makes all batches written before the call durable. Blocks, so it is usually called outside the groups' loops.</summary>
    void Flush();

    /// <summary>For writers outside the groups' loops: waits before the buffers are so full that the loops would have to.</summary>
    void FlushIfBehind() { }

    /// <summary>Lets the engine keep its own compactions within the free space. Called by one thread, at intervals.</summary>
    void AdaptToFreeSpace(long freeBytes) { }

    /// <summary>Gives the engine's cache the memory that the rest of the process leaves. Called by one thread, at intervals.</summary>
    void AdaptToFreeMemory() { }

    /// <summary>
    /// Estimates the size of a group's rows in one epoch, in bytes; 0 if the engine cannot tell or is closed. Large values count
    /// uncompressed, and other values in blob files not at all. The rest counts as stored, and deleted rows until their compaction. The
    /// latest megabytes may be missing. Reads the disk, so no thread that answers requests may call it.
    /// </summary>
    long ApproximateSize(uint group, uint epoch) => 0;

    /// <summary>Estimates the space of the flushed rows in a range, including deleted ones, and without blob files.</summary>
    long ApproximateStoredBytes(byte[] from, byte[] to) => 0;

    /// <summary>Space of all values in blob files. Deleted ones count until the compaction of their rows.</summary>
    long BlobBytes => 0;

    /// <summary>Whether its files are so small that few reads bring them into memory. Then a slow read shows a busy processor.</summary>
    bool IsSmall => false;

    /// <summary>After the engine is disposed, completes when its last snapshot is disposed too, and its files are closed.</summary>
    Task Closed => Task.CompletedTask;

    /// <summary>
    /// Frees the space of the deleted rows in a range that are flushed. Waits for the snapshots that see them, and rewrites the other rows.
    /// After a cancellation, which is meant for the end of the process, no call frees any space.
    /// </summary>
    /// <param name="from">First key, inclusive.</param>
    /// <param name="to">Last key, exclusive.</param>
    /// <param name="spareBytes">Returns the free space that rewritten rows may take until their former files are deleted.</param>
    /// <param name="cancellation">Ends the compaction.</param>
    void Compact(byte[] from, byte[] to, Func<long> spareBytes, CancellationToken cancellation) { }

    /// <summary>Like <see cref="Compact"/> for all rows, and leaves no file with a deleted or replaced value that is flushed.</summary>
    void Rewrite(CancellationToken cancellation) { }
}

/// <summary>Reads from an <see cref="IStateEngine"/> or from a snapshot of it.</summary>
public interface IStateReader
{
    /// <summary>Returns the value of a key; null if there is none.</summary>
    byte[]? Get(ReadOnlySpan<byte> key);

    /// <summary>
    /// A cursor over the keys from <paramref name="from"/> (inclusive) to <paramref name="to"/> (exclusive), in byte order.
    /// </summary>
    IStateCursor Cursor(ReadOnlyMemory<byte> from, ReadOnlyMemory<byte> to);

    /// <summary>
    /// Like <see cref="Cursor"/>, for threads that must not wait long. Deleted rows stay until their compaction, and a cursor has to read
    /// past each of them. This one gives up after some thousands in a row (<see cref="IStateCursor.HasGivenUp"/>).
    /// </summary>
    IStateCursor BoundedCursor(ReadOnlyMemory<byte> from, ReadOnlyMemory<byte> to) => Cursor(from, to);
}

/// <summary>A view that does not change. Dispose it soon: it keeps old versions from being deleted.</summary>
public interface IStateSnapshot : IStateReader, IDisposable;

/// <summary>A forward cursor. The spans are valid until the next move.</summary>
public interface IStateCursor : IDisposable
{
    /// <summary>Moves to the next key, at first to the first one. Returns false at the end, and on every later call.</summary>
    bool Next();

    ReadOnlySpan<byte> Key { get; }

    ReadOnlySpan<byte> Value { get; }

    /// <summary>
    /// Whether the last move of a bounded cursor ended among deleted rows. There is no value then, and the cursor must not move again.
    /// It has returned all rows before <see cref="Key"/>, where another cursor can continue.
    /// </summary>
    bool HasGivenUp => false;
}

/// <summary>
/// An ordered list of writes that an <see cref="IStateEngine"/> applies atomically. Reusable after <see cref="Clear"/>. Not
/// thread-safe.
/// </summary>
public abstract class StateBatch : IDisposable
{
    public abstract void Put(ReadOnlySpan<byte> key, ReadOnlySpan<byte> value);

    /// <summary>Deletes the key, if it exists.</summary>
    public abstract void Delete(ReadOnlySpan<byte> key);

    /// <summary>Deletes the keys from <paramref name="from"/> (inclusive) to <paramref name="to"/> (exclusive).</summary>
    public abstract void DeleteRange(ReadOnlySpan<byte> from, ReadOnlySpan<byte> to);

    public abstract void Clear();

    public abstract void Dispose();
}

/// <summary>An engine that reports internal statistics.</summary>
internal interface IEngineStatistics
{
    /// <summary>Returns a statistic by the engine's name for it; 0 if the name is unknown or the engine is closed. Thread-safe.</summary>
    long GetStatistic(string name);
}
