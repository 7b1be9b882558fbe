using System.Buffers.Binary;

namespace Lattice.Core.Storage;

/// <summary>
/// Layout of records in the engine. The row of a large record is stored apart; in its place is a head with hash, revision, expiry
/// and the beginning of the value. A command can then replace or delete a large record without reading it, and compaction does
/// not move it.
/// </summary>
internal static class RecordRows
{
    /// <summary>Minimum size of the value of a large record.</summary>
    public const int LargeValueBytes = 16 << 10;

    /// <summary>
    /// Size of the value's beginning in a head, for reports. Hardly any value has exactly this length, so a report can tell a
    /// beginning from a whole value.
    /// </summary>
    public const int HeadValueBytes = 251;

    // Size of a head up to the length of the value, after which a hash of the head follows. Heads with a longer or shorter
    // beginning can be read, too.
    private const int ShownSize = StateRecord.HeaderSize + HeadValueBytes;
    private const int TailSize = sizeof(int) + StateRecord.HashSize;

    /// <summary>The highest bit of the revision (little-endian, behind the hash). Only heads have it set.</summary>
    public const int MarkAt = StateRecord.HashSize + sizeof(ulong) - 1;
    public const byte Mark = 0x80;

    /// <summary>Whether a record with a value of this size is large.</summary>
    public static bool IsLarge(int valueBytes) => valueBytes >= LargeValueBytes;

    /// <summary>
    /// Returns the whole row of a record; null if there is none. If the head and the row of a large record do not match, returns
    /// the head, which fails the check of its hash.
    /// </summary>
    /// <param name="from">Where to read.</param>
    /// <param name="place">Key of the record's row in the engine.</param>
    public static byte[]? Get(IStateReader from, ReadOnlySpan<byte> place) => from.Get(place) is { } row ? Whole(from, place, row) : null;

    /// <summary>Reads the head of a large record; returns false if the row is not an intact head.</summary>
    /// <param name="place">Key of the row in the engine.</param>
    /// <param name="row">The row.</param>
    /// <param name="head">The record, with only the beginning of its value.</param>
    public static bool TryReadHead(ReadOnlySpan<byte> place, ReadOnlySpan<byte> row, out StateRecord head)
    {
        if (!IsHead(place, row))
        {
            head = default;
            return false;
        }

        byte[] shown = [.. row[..^TailSize]];
        shown[MarkAt] ^= Mark;
        head = new StateRecord(shown, BinaryPrimitives.ReadInt32LittleEndian(row[shown.Length..]));
        return true;
    }

    /// <summary>Row of a replaced record for the effects: of a large one, only as much as a head has.</summary>
    public static ReadOnlyMemory<byte> Replaced(StateRecord record) =>
        IsLarge(record.ValueLength) ? record.Row[..Math.Min(record.Row.Length, ShownSize)] : record.Row;

    /// <summary>Writes a record to a batch.</summary>
    /// <param name="batch">The batch.</param>
    /// <param name="keys">Keys of the group's rows.</param>
    /// <param name="key">Key of the record.</param>
    /// <param name="row">Its whole row.</param>
    /// <param name="wasLarge">Whether the replaced record is large.</param>
    public static void Put(StateBatch batch, StateKeys keys, ReadOnlySpan<byte> key, ReadOnlySpan<byte> row, bool wasLarge)
    {
        if (!IsLarge(row.Length - StateRecord.HeaderSize))
        {
            batch.Put(keys.Record(key), row);
            DeleteApart(batch, keys, key, wasLarge);
            return;
        }

        Span<byte> head = stackalloc byte[ShownSize + TailSize];
        row[..ShownSize].CopyTo(head);
        head[MarkAt] |= Mark;
        BinaryPrimitives.WriteInt32LittleEndian(head[ShownSize..], row.Length - StateRecord.HeaderSize);
        ReadOnlySpan<byte> place = keys.Record(key);
        BinaryPrimitives.WriteUInt128LittleEndian(head[^StateRecord.HashSize..], HashOfHead(place, head));
        batch.Put(place, head);
        batch.Put(keys.Fill(RowKind.LargeRecord, key), row);
    }

    /// <summary>Deletes a record in a batch.</summary>
    /// <param name="batch">The batch.</param>
    /// <param name="keys">Keys of the group's rows.</param>
    /// <param name="key">Key of the record.</param>
    /// <param name="wasLarge">Whether the record is large.</param>
    public static void Delete(StateBatch batch, StateKeys keys, ReadOnlySpan<byte> key, bool wasLarge)
    {
        batch.Delete(keys.Record(key));
        DeleteApart(batch, keys, key, wasLarge);
    }

    /// <summary>A cursor that returns the whole rows of large records.</summary>
    /// <param name="from">Where to read; must not change while the cursor is in use.</param>
    /// <param name="start">First key, inclusive.</param>
    /// <param name="end">Last key, exclusive.</param>
    public static IStateCursor Cursor(IStateReader from, byte[] start, byte[] end) => new WholeRows(from, from.Cursor(start, end));

    /// <summary>Like <see cref="Cursor"/>, with a <see cref="IStateReader.BoundedCursor"/>.</summary>
    public static IStateCursor BoundedCursor(IStateReader from, byte[] start, byte[] end) =>
        new WholeRows(from, from.BoundedCursor(start, end));

    private static void DeleteApart(StateBatch batch, StateKeys keys, ReadOnlySpan<byte> key, bool wasLarge)
    {
        if (wasLarge)
        {
            batch.Delete(keys.Fill(RowKind.LargeRecord, key));
        }
    }

    private static bool IsMarked(ReadOnlySpan<byte> row) => row.Length >= StateRecord.HeaderSize + TailSize && (row[MarkAt] & Mark) != 0;

    private static bool IsHead(ReadOnlySpan<byte> place, ReadOnlySpan<byte> row) =>
        IsMarked(row) && BinaryPrimitives.ReadUInt128LittleEndian(row[^StateRecord.HashSize..]) == HashOfHead(place, row);

    // Excludes the epoch, which can differ between replicas.
    private static UInt128 HashOfHead(ReadOnlySpan<byte> place, ReadOnlySpan<byte> head) =>
        RowHash.Of(
            BinaryPrimitives.ReadUInt32BigEndian(place),
            RowKind.LargeRecord,
            place[StateKeys.PrefixSize..],
            head[..^StateRecord.HashSize]
        );

    /// <summary>Like <see cref="Get"/>, for a row that was read from its place already.</summary>
    public static byte[] Whole(IStateReader from, ReadOnlySpan<byte> place, byte[] row)
    {
        if (!IsHead(place, row))
        {
            return row;
        }

        byte[] apart = place.ToArray();
        apart[StateKeys.PrefixSize - 1] = (byte)RowKind.LargeRecord;

        // Both have the same hash, so the head does not belong to an earlier or later value.
        return from.Get(apart) is { } whole && whole.AsSpan().StartsWith(row.AsSpan(0, StateRecord.HashSize)) ? whole : row;
    }

    private sealed class WholeRows(IStateReader from, IStateCursor rows) : IStateCursor
    {
        // The large record at the cursor, once it was read.
        private byte[]? _large;

        public ReadOnlySpan<byte> Key => rows.Key;

        public bool HasGivenUp => rows.HasGivenUp;

        public ReadOnlySpan<byte> Value =>
            _large ?? (IsMarked(rows.Value) ? _large = Whole(from, rows.Key, rows.Value.ToArray()) : rows.Value);

        public bool Next()
        {
            _large = null;
            return rows.Next();
        }

        public void Dispose() => rows.Dispose();
    }
}
