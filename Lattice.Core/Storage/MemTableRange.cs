namespace Lattice.Core.Storage;

/// <summary>The position of a cursor in the rows of a memtable. No row of its range may be written until it is released.</summary>
internal sealed class MemTableRange
{
    private readonly MemTable _table;
    private readonly SortedRows _rows;
    private readonly int _end;
    private int _position;
    private volatile bool _isReleased;

    /// <param name="table">A memtable that was retained for this range.</param>
    /// <param name="from">First key, inclusive.</param>
    /// <param name="to">End of the range, exclusive.</param>
    /// <param name="isExclusive">Whether the memtable has no other reader.</param>
    public MemTableRange(MemTable table, ReadOnlySpan<byte> from, ReadOnlySpan<byte> to, bool isExclusive = false)
    {
        // Expiry reads its index with every entry. It should not have to sort the records as well.
        (_table, _rows) = (table, table.Sort(StateKeys.CommonPrefix(from, to), isExclusive));
        (_position, _end) = (_rows.PositionOf(from), _rows.PositionOf(to));
    }

    public bool IsReleased => _isReleased;

    public bool IsAtEnd => _position >= _end;

    public ReadOnlySpan<byte> Key => _rows.KeyAt(_position);

    public bool Exists => _rows.Exists(_position);

    public ReadOnlySpan<byte> Value => _rows.ValueAt(_position);

    public void Move() => _position++;

    public void Release()
    {
        _isReleased = true;
        _table.Release();
    }

    /// <summary>The same range of several sealed memtables, which the caller has retained.</summary>
    public static MemTableRange[] Of(MemTable[] retained, ReadOnlyMemory<byte> from, ReadOnlyMemory<byte> to) =>
        Array.ConvertAll(retained, table => new MemTableRange(table, from.Span, to.Span));
}
