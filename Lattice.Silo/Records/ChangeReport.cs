using Lattice.Client;
using Lattice.Grains.Requests;

namespace Lattice.Silo.Records;

/// <summary>A change of a record, or the progress of a watch.</summary>
public sealed record ChangeReport(
    string Kind,
    string? Key = null,
    string? KeyBase64 = null,
    ulong? Revision = null,
    string? Value = null,
    string? ValueBase64 = null,
    DateTimeOffset? Expires = null,
    RecordReport? Previous = null,
    string? Token = null
)
{
    public static string NameOf(ChangeKind kind) => kind.ToString().ToLowerInvariant();

    public static ChangeReport Of(Change change)
    {
        RecordReport? key =
            change.Kind == ChangeKind.Progress ? null : RecordReport.Of(change.Key.Span) with { Revision = change.Revision };
        RecordReport? record = Of(change.Record);
        return new ChangeReport(
            NameOf(change.Kind),
            key?.Key,
            key?.KeyBase64,
            key?.Revision,
            record?.Value,
            record?.ValueBase64,
            record?.Expires,
            Of(change.Previous),
            change.Token?.ToString()
        );
    }

    private static RecordReport? Of(LatticeRecord? record) =>
        record is null ? null : new RecordReport { Revision = record.Revision, Expires = record.ExpiresAt }.WithValue(record.Value.Span);
}
