using Lattice.Grains.Requests;

namespace Lattice.Silo.Records;

/// <summary>A record, or the result of a write. Keys and values are text if they are UTF-8, else base64.</summary>
public record RecordReport
{
    public string? Key { get; init; }

    public string? KeyBase64 { get; init; }

    /// <summary>Whether the record exists, after a read or a failed condition.</summary>
    public bool? Found { get; init; }

    public bool? Deleted { get; init; }

    public bool? Succeeded { get; init; }

    public ulong? Revision { get; init; }

    public string? Value { get; init; }

    public string? ValueBase64 { get; init; }

    public DateTimeOffset? Expires { get; init; }

    public static RecordReport Of(ReadOnlySpan<byte> key)
    {
        string? text = ByteText.Utf8OrNull(key);
        return new RecordReport { Key = text, KeyBase64 = text is null ? Convert.ToBase64String(key) : null };
    }

    public static RecordReport Of(ScannedRecord found, bool hasValue)
    {
        RecordReport report = Of(found.Key.Span) with { Revision = found.Record.Revision, Expires = found.Record.ExpiresAt };
        return hasValue ? report.WithValue(found.Record.Value.Span) : report;
    }

    public RecordReport WithValue(ReadOnlySpan<byte> value)
    {
        string? text = ByteText.Utf8OrNull(value);
        return this with { Value = text, ValueBase64 = text is null ? Convert.ToBase64String(value) : null };
    }
}
