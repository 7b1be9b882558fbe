namespace Lattice.Core.Storage;

/// <summary>A consistent view of RocksDB.</summary>
internal sealed class RocksDbSnapshot : IStateSnapshot
{
    private readonly RocksDbEngine _engine;
    private readonly RocksDbHandle _handle;
    private readonly nint _db;
    private readonly nint _snapshot;
    private readonly nint _readOptions = RocksDbLibrary.CreateReadOptions();
    private bool _disposed;

    public RocksDbSnapshot(RocksDbEngine engine, RocksDbHandle handle)
    {
        (_engine, _handle) = (engine, handle);
        _db = handle.Use();
        _snapshot = RocksDbLibrary.CreateSnapshot(_db);
        RocksDbLibrary.SetSnapshot(_readOptions, _snapshot);
    }

    public byte[]? Get(ReadOnlySpan<byte> key) => _engine.Get(key, _readOptions);

    public IStateCursor Cursor(ReadOnlyMemory<byte> from, ReadOnlyMemory<byte> to) => new RocksDbCursor(_handle, _snapshot, from, to);

    public IStateCursor BoundedCursor(ReadOnlyMemory<byte> from, ReadOnlyMemory<byte> to) =>
        new RocksDbCursor(_handle, _snapshot, from, to, isBounded: true);

    public void Dispose()
    {
        if (!_disposed)
        {
            _disposed = true;
            RocksDbLibrary.DestroyReadOptions(_readOptions);
            RocksDbLibrary.ReleaseSnapshot(_db, _snapshot);
            _handle.EndUse();
        }
    }
}
