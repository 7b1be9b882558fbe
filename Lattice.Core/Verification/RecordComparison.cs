using System.Buffers.Binary;
using System.Numerics;
using Lattice.Core.Divergences;
using Lattice.Core.Storage;

namespace Lattice.Core.Verification;

/// <summary>
/// Converts rows of the state for reports, and compares two rows. An empty row means no record: a null array becomes one in a
/// <see cref="DivergentRecord"/>.
/// </summary>
internal static class RecordComparison
{
    /// <summary>Maximum bytes of a value in a report. Other replicas send no more either.</summary>
    public const int MaxValueBytes = 4096;

    private const int MaxOffsets = 16;

    /// <summary>Converts a row for a report.</summary>
    /// <param name="row">Hash, revision, expiry and value, as the engine stores them.</param>
    /// <param name="redact">Whether to omit the value.</param>
    public static ReportedRecord Show(ReadOnlyMemory<byte> row, bool redact)
    {
        ReadOnlySpan<byte> bytes = Whole(row.Span);
        ReadOnlySpan<byte> value = bytes[StateRecord.HeaderSize..];
        ReadOnlySpan<byte> shown = value[..Math.Min(value.Length, MaxValueBytes)];
        string checksum = Hex(BinaryPrimitives.ReadUInt128LittleEndian(bytes));
        return new ReportedRecord
        {
            Checksum = redact ? RedactedHash.OfChecksum(checksum) : checksum,
            Revision = new RowView(bytes).Revision,
            ExpiryMs = new RowView(bytes).ExpiryMs,
            ValueLength = IsBeginning(row.Span) ? null : value.Length,
            Value = redact ? null : Convert.ToBase64String(shown),
            ValueHash = redact ? RedactedHash.Of(shown) : null,
        };
    }

    /// <summary>Converts a row for a report; null: there is no record.</summary>
    internal static ReportedRecord? ShowOrNull(ReadOnlyMemory<byte>? row) =>
        row is { IsEmpty: false } some ? Show(some, redact: false) : null;

    /// <summary>Compares a wrong record with the expected one.</summary>
    /// <param name="redact">Whether to omit values.</param>
    public static ReportedDifference Compare(uint group, DivergentRecord record, bool redact)
    {
        record = record with { Own = OrNone(record.Own), Expected = OrNone(record.Expected) };
        var difference = new ReportedDifference
        {
            Key = ReportedKey.Of(record.Key.Span),
            Own = record.Own is { } own ? Show(own, redact) : null,
            Expected = record.Expected is { } expected ? Show(expected, redact) : null,
            IsExpectedKnown = record.IsExpectedKnown,
            ChecksumHolds = record.Own is { } row ? ChecksumHolds(group, record.Key.Span, row.Span) : null,
        };
        if (!record.IsExpectedKnown)
        {
            return difference;
        }

        return record.Own is { } mine && record.Expected is { } right
            ? WithDifferences(difference, TruncateLike(right.Span, mine.Span), TruncateLike(mine.Span, right.Span))
            : difference with
            {
                Fields = record.Own is null && record.Expected is null ? [] : [RecordField.Presence],
            };
    }

    /// <summary>Formats a digest or hash for a report.</summary>
    public static string Hex(UInt128 value) => value.ToString("x32", System.Globalization.CultureInfo.InvariantCulture);

    private static ReportedDifference WithDifferences(ReportedDifference difference, ReadOnlySpan<byte> own, ReadOnlySpan<byte> expected)
    {
        const int Revision = StateRecord.HashSize;
        const int Expiry = Revision + sizeof(ulong);
        ReadOnlySpan<byte> value = own[StateRecord.HeaderSize..];
        ReadOnlySpan<byte> right = expected[StateRecord.HeaderSize..];
        long checksumBits = BitsBetween(own[..Revision], expected[..Revision]);
        long revisionBits = BitsBetween(own[Revision..Expiry], expected[Revision..Expiry]);
        long expiryBits = BitsBetween(own[Expiry..StateRecord.HeaderSize], expected[Expiry..StateRecord.HeaderSize]);
        long valueBits = BitsBetween(value, right);
        (long bytes, List<int> offsets) = BytesBetween(value, right);
        List<RecordField> fields = [];
        foreach (
            (RecordField field, long bits) in new[]
            {
                (RecordField.Checksum, checksumBits),
                (RecordField.Revision, revisionBits),
                (RecordField.Expiry, expiryBits),
                (RecordField.Value, valueBits),
            }
        )
        {
            if (bits > 0)
            {
                fields.Add(field);
            }
        }

        return difference with
        {
            Fields = fields,
            DifferentChecksumBits = (int)checksumBits,
            DifferentBits = revisionBits + expiryBits + valueBits,
            DifferentBytes = bytes,
            Offsets = offsets,
        };
    }

    // Surplus bytes of the longer value count as different in all bits.
    private static long BitsBetween(ReadOnlySpan<byte> own, ReadOnlySpan<byte> expected)
    {
        int common = Math.Min(own.Length, expected.Length);
        long bits = 8L * (Math.Max(own.Length, expected.Length) - common);
        for (int i = 0; i < common; i++)
        {
            bits += BitOperations.PopCount((uint)(own[i] ^ expected[i]));
        }

        return bits;
    }

    private static (long Bytes, List<int> Offsets) BytesBetween(ReadOnlySpan<byte> own, ReadOnlySpan<byte> expected)
    {
        long bytes = 0;
        List<int> offsets = [];
        for (int i = 0; i < Math.Max(own.Length, expected.Length); i++)
        {
            if (i < own.Length && i < expected.Length && own[i] == expected[i])
            {
                continue;
            }

            bytes++;
            if (offsets.Count < MaxOffsets)
            {
                offsets.Add(i);
            }
        }

        return (bytes, offsets);
    }

    // Other replicas truncate values, and of a record that was replaced only the head may be known.
    private static bool IsBeginning(ReadOnlySpan<byte> row) =>
        row.Length - StateRecord.HeaderSize is MaxValueBytes or RecordRows.HeadValueBytes || EvidenceRow.LacksValue(row);

    // A row, truncated to the known length of the other one.
    private static ReadOnlySpan<byte> TruncateLike(ReadOnlySpan<byte> other, ReadOnlySpan<byte> row) =>
        IsBeginning(other) && row.Length > other.Length ? row[..other.Length] : Whole(row);

    // The hash of a truncated row cannot be verified.
    private static bool? ChecksumHolds(uint group, ReadOnlySpan<byte> key, ReadOnlySpan<byte> row) =>
        StateRecord.IsSound(group, key, row) ? true
        : IsBeginning(row) ? null
        : false;

    private static ReadOnlyMemory<byte>? OrNone(ReadOnlyMemory<byte>? row) => row is { IsEmpty: false } ? row : null;

    // A damaged row may be shorter than its header.
    private static ReadOnlySpan<byte> Whole(ReadOnlySpan<byte> row)
    {
        if (row.Length >= StateRecord.HeaderSize)
        {
            return EvidenceRow.Unmarked(row);
        }

        byte[] padded = new byte[StateRecord.HeaderSize];
        row.CopyTo(padded);
        return padded;
    }
}
