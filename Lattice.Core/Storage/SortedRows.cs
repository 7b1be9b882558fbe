namespace Lattice.Core.Storage;

/// <summary>Location of bytes in the blocks of a memtable; a negative length marks a tombstone.</summary>
internal readonly record struct BlockRange(int Block, int Start, int Length)
{
    public static BlockRange Removed { get; } = new(0, 0, -1);
}

/// <summary>A row of a memtable. Its key never changes.</summary>
internal struct MemTableRow(BlockRange key, BlockRange value)
{
    public readonly BlockRange Key = key;
    public BlockRange Value = value;
}

/// <summary>The rows of a memtable with a prefix, by their position in key order. It reads them in place.</summary>
internal sealed class SortedRows
{
    private readonly MemTableRow[] _rows;
    private readonly byte[][] _blocks;
    private readonly int[] _order;

    /// <summary>Sorts the rows that an earlier order lacks, and merges them into it.</summary>
    /// <param name="rows">The rows, in the order in which they were added.</param>
    /// <param name="count">Their number.</param>
    /// <param name="blocks">Their bytes.</param>
    /// <param name="prefix">Beginning of the wanted keys.</param>
    /// <param name="earlier">The order from when there were fewer rows; null if there is none.</param>
    /// <param name="reusesEarlier">Whether that order may be overwritten.</param>
    public SortedRows(MemTableRow[] rows, int count, byte[][] blocks, ReadOnlySpan<byte> prefix, SortedRows? earlier, bool reusesEarlier)
    {
        (_rows, _blocks, Examined) = (rows, blocks, count);
        var added = new List<int>();
        for (int row = earlier?.Examined ?? 0; row < count; row++)
        {
            if (KeyOf(row).StartsWith(prefix))
            {
                added.Add(row);
            }
        }

        (int[] known, int left) = (earlier?._order ?? [], earlier?.Count ?? 0);
        Count = left + added.Count;
        _order = added.Count == 0 || (reusesEarlier && known.Length >= Count) ? known : new int[reusesEarlier ? 2 * Count : Count];
        added.Sort((a, b) => KeyOf(a).SequenceCompareTo(KeyOf(b)));

        // From the end, so that no position is overwritten before it was read.
        for (int i = added.Count - 1; i >= 0; i--)
        {
            int smaller = CountBelow(known.AsSpan(0, left), KeyOf(added[i]));
            known.AsSpan(smaller..left).CopyTo(_order.AsSpan(smaller + i + 1));
            _order[smaller + i] = added[i];
            left = smaller;
        }

        known.AsSpan(0, left).CopyTo(_order);
    }

    /// <summary>Number of rows, including deleted ones.</summary>
    public int Count { get; }

    /// <summary>Number of the memtable's rows with any prefix.</summary>
    public int Examined { get; }

    public int BlockCount => _blocks.Length;

    public ReadOnlySpan<byte> KeyAt(int position) => KeyOf(_order[position]);

    /// <summary>Value of a row; only valid if it <see cref="Exists"/>.</summary>
    public ReadOnlySpan<byte> ValueAt(int position) => At(_rows[_order[position]].Value);

    /// <summary>Whether the row exists; false if it was deleted.</summary>
    public bool Exists(int position) => _rows[_order[position]].Value.Length >= 0;

    /// <summary>Position of the first row whose key is not smaller than this one.</summary>
    public int PositionOf(ReadOnlySpan<byte> key) => CountBelow(_order.AsSpan(0, Count), key);

    private ReadOnlySpan<byte> At(BlockRange place) => _blocks[place.Block].AsSpan(place.Start, place.Length);

    private ReadOnlySpan<byte> KeyOf(int row) => At(_rows[row].Key);

    private int CountBelow(ReadOnlySpan<int> order, ReadOnlySpan<byte> key)
    {
        (int low, int high) = (0, order.Length);
        while (low < high)
        {
            int middle = (low + high) / 2;
            (low, high) = KeyOf(order[middle]).SequenceCompareTo(key) < 0 ? (middle + 1, high) : (low, middle);
        }

        return low;
    }
}
