using Lattice.Core.Storage;

namespace Lattice.Core.State;

/// <summary>
/// Rows that other threads read for a group's loop. The loop announces a key before its row is read, and withdraws it when it writes the
/// record. So a row that it finds here is the committed one. Used by the group's loop.
/// </summary>
internal sealed class PrefetchedRows
{
    // Rejected requests leave their rows behind. Others that are dropped with them are read again.
    private const int TicksBetweenClears = 20;

    private readonly Dictionary<byte[], PrefetchedRow> _rows = new(ByteKeyComparer.Instance);
    private int _ticks;

    /// <summary>Returns the place for the row of a record; null if the key is announced already.</summary>
    public PrefetchedRow? Announce(ReadOnlySpan<byte> key)
    {
        var row = new PrefetchedRow();
        return _rows.GetAlternateLookup<ReadOnlySpan<byte>>().TryAdd(key, row) ? row : null;
    }

    /// <summary>Takes the row of a record, if it has been read. The row is null if there is no record.</summary>
    public bool TryTake(ReadOnlySpan<byte> key, out byte[]? row)
    {
        row = null;
        return _rows.Count > 0
            && _rows.GetAlternateLookup<ReadOnlySpan<byte>>().Remove(key, out _, out PrefetchedRow? found)
            && found.TryGet(out row);
    }

    public void Withdraw(byte[] key)
    {
        if (_rows.Count > 0)
        {
            _rows.Remove(key);
        }
    }

    public void Tick()
    {
        if (++_ticks % TicksBetweenClears == 0)
        {
            _rows.Clear();
        }
    }
}

/// <summary>One thread sets it, and another reads it.</summary>
internal sealed class PrefetchedRow
{
    private byte[]? _row;
    private volatile bool _isRead;

    public void Set(byte[]? row)
    {
        _row = row;
        _isRead = true;
    }

    public bool TryGet(out byte[]? row)
    {
        bool isRead = _isRead;
        row = _row;
        return isRead;
    }
}
