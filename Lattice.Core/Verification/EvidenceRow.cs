using Lattice.Core.Storage;

namespace Lattice.Core.Verification;

/// <summary>
/// Rows that replicas exchange to explain a divergence. Large values are truncated. Of a replaced record, a replica may know no value at
/// all. That row has the highest bit of its revision set, which tells it from one with an empty value.
/// </summary>
internal static class EvidenceRow
{
    private const int MaxBytes = StateRecord.HeaderSize + RecordComparison.MaxValueBytes;

    public static ReadOnlyMemory<byte> Of(StateRecord record) => LacksValue(record) ? WithOtherMark(record.Row.Span) : record.Row;

    /// <summary>Like <see cref="Of"/>, but of a large record only as much as its stored head has.</summary>
    public static ReadOnlySpan<byte> OfReplaced(StateRecord record) =>
        Truncate(LacksValue(record) ? WithOtherMark(record.Row.Span) : RecordRows.Replaced(record).Span);

    public static ReadOnlySpan<byte> Truncate(ReadOnlySpan<byte> row) => row[..Math.Min(row.Length, MaxBytes)];

    /// <summary>Whether a row may be truncated, here or to the head of a record. Its hash cannot be recomputed then.</summary>
    public static bool IsTruncated(ReadOnlySpan<byte> row) =>
        row.Length is >= MaxBytes or StateRecord.HeaderSize + RecordRows.HeadValueBytes || LacksValue(row);

    public static bool LacksValue(ReadOnlySpan<byte> row) =>
        row.Length == StateRecord.HeaderSize && (row[RecordRows.MarkAt] & RecordRows.Mark) != 0;

    /// <summary>Returns a row with its true revision.</summary>
    public static ReadOnlySpan<byte> Unmarked(ReadOnlySpan<byte> row) => LacksValue(row) ? WithOtherMark(row) : row;

    /// <summary>Whether two rows are equal, as far as both are known.</summary>
    public static bool Agree(ReadOnlySpan<byte> one, ReadOnlySpan<byte> other) =>
        LacksValue(one) ? Unmarked(other).StartsWith(Unmarked(one))
        : LacksValue(other) ? one.StartsWith(Unmarked(other))
        : one.SequenceEqual(other);

    private static bool LacksValue(StateRecord record) => !record.IsWhole && record.Row.Length == StateRecord.HeaderSize;

    private static byte[] WithOtherMark(ReadOnlySpan<byte> row)
    {
        byte[] copy = row.ToArray();
        copy[RecordRows.MarkAt] ^= RecordRows.Mark;
        return copy;
    }
}
