using System.Runtime.InteropServices;

namespace Lattice.Core.Storage;

/// <summary>A RocksDB cursor. RocksDB gets the end of the range, too, so that it does not read past it.</summary>
internal sealed unsafe class RocksDbCursor : IStateCursor
{
    // Deleted rows and their tombstones that one move of a bounded cursor reads.
    private const int MaxSkippedKeys = 10_000;

    // An iterator keeps all files that existed when it was created, also after their compaction. A reader of a whole snapshot may take
    // hours, so it gets a new iterator after this many rows.
    private const int RowsPerIterator = 4096;

    private readonly RocksDbHandle _handle;
    private readonly nint _db;
    private readonly bool _isOfSnapshot;
    private readonly nint _options;
    private readonly byte* _upperBound;
    private ReadOnlyMemory<byte> _from;
    private nint _iterator;
    private long _moves;
    private bool _ended;
    private bool _disposed;

    public RocksDbCursor(
        RocksDbHandle handle,
        nint snapshot,
        ReadOnlyMemory<byte> from,
        ReadOnlyMemory<byte> to,
        bool isBounded = false,
        bool keysOnly = false
    )
    {
        (_handle, _from, _isOfSnapshot) = (handle, from, snapshot != 0);
        _db = handle.Use();

        // RocksDB keeps the address, not the bytes.
        _upperBound = (byte*)NativeMemory.Alloc((nuint)Math.Max(1, to.Length));
        to.Span.CopyTo(new Span<byte>(_upperBound, to.Length));
        _options = RocksDbLibrary.CreateReadOptions();
        RocksDbLibrary.SetUpperBound(_options, _upperBound, (nuint)to.Length);
        if (snapshot != 0)
        {
            // Snapshots are used to read a whole group, which must not evict the blocks that clients need from the block cache.
            RocksDbLibrary.SetSnapshot(_options, snapshot);
            RocksDbLibrary.SetFillCache(_options, 0);
        }

        if (keysOnly)
        {
            // Blob files are not read.
            RocksDbLibrary.AllowUnpreparedValue(_options, 1);
        }

        if (isBounded)
        {
            RocksDbLibrary.SetMaxSkippedKeys(_options, MaxSkippedKeys);
        }

        _iterator = RocksDbLibrary.CreateIterator(_db, _options);
    }

    /// <remarks>
    /// The key is then the last one that RocksDB has skipped. That is its iterator property <c>internal-key</c>, which the C API lacks.
    /// </remarks>
    public bool HasGivenUp { get; private set; }

    public ReadOnlySpan<byte> Key
    {
        get
        {
            byte* key = RocksDbLibrary.Key(_iterator, out nuint length);
            return new ReadOnlySpan<byte>(key, (int)length);
        }
    }

    public ReadOnlySpan<byte> Value
    {
        get
        {
            byte* value = RocksDbLibrary.Value(_iterator, out nuint length);
            return new ReadOnlySpan<byte>(value, (int)length);
        }
    }

    public bool Next()
    {
        ObjectDisposedException.ThrowIf(_disposed, this);
        if (_ended)
        {
            // RocksDB crashes on a step beyond the end.
            return false;
        }

        Move();
        if (RocksDbLibrary.IsValid(_iterator) != 0)
        {
            return true;
        }

        _ended = true;

        // Either the end, or a file that cannot be read. Taking an error for the end would lose records silently.
        RocksDbLibrary.IteratorError(_iterator, out byte* error);
        HasGivenUp = MemoryMarshal.CreateReadOnlySpanFromNullTerminated(error).StartsWith("Result incomplete: Too many internal keys"u8);
        if (HasGivenUp)
        {
            RocksDbLibrary.Free(error);
            return true;
        }

        RocksDbEngine.CheckRead(error);
        return false;
    }

    public void Dispose()
    {
        if (_disposed)
        {
            return;
        }

        _disposed = true;
        RocksDbLibrary.DestroyIterator(_iterator);
        RocksDbLibrary.DestroyReadOptions(_options);
        NativeMemory.Free(_upperBound);
        _handle.EndUse();
    }

    private void Move()
    {
        if (_moves == 0)
        {
            Seek();
        }
        else if (_isOfSnapshot && _moves % RowsPerIterator == 0)
        {
            _from = (byte[])[.. Key, 0];
            RocksDbLibrary.DestroyIterator(_iterator);
            _iterator = RocksDbLibrary.CreateIterator(_db, _options);
            Seek();
        }
        else
        {
            RocksDbLibrary.Next(_iterator);
        }

        _moves++;
    }

    private void Seek()
    {
        fixed (byte* start = _from.Span)
        {
            RocksDbLibrary.Seek(_iterator, RocksDbLibrary.AddressOf(start), (nuint)_from.Length);
        }
    }
}
