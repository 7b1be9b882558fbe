using System.Runtime.InteropServices;

namespace Lattice.Core.Storage;

/// <summary>A RocksDB cursor. RocksDB gets the end of the range, too, so that it does not read past it.</summary>
internal sealed unsafe class RocksDbCursor : IStateCursor
{
    private readonly RocksDbHandle _handle;
    private readonly ReadOnlyMemory<byte> _from;
    private readonly nint _options;
    private readonly nint _iterator;
    private readonly byte* _upperBound;
    private bool _started;
    private bool _ended;
    private bool _disposed;

    public RocksDbCursor(RocksDbHandle handle, nint snapshot, ReadOnlyMemory<byte> from, ReadOnlyMemory<byte> to, bool keysOnly = false)
    {
        (_handle, _from) = (handle, from);
        nint db = handle.Use();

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

        _iterator = RocksDbLibrary.CreateIterator(db, _options);
    }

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

        if (_started)
        {
            RocksDbLibrary.Next(_iterator);
        }
        else
        {
            fixed (byte* start = _from.Span)
            {
                RocksDbLibrary.Seek(_iterator, RocksDbLibrary.AddressOf(start), (nuint)_from.Length);
            }

            _started = true;
        }

        if (RocksDbLibrary.IsValid(_iterator) != 0)
        {
            return true;
        }

        _ended = true;

        // Either the end, or a file that cannot be read. Taking an error for the end would lose records silently.
        RocksDbLibrary.IteratorError(_iterator, out byte* error);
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
}
