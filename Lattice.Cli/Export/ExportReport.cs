using System.Text.Json.Serialization;
using Lattice.Silo.Records;

namespace Lattice.Cli.Export;

/// <summary>A record with the fields that only exports have, after the others.</summary>
internal sealed record ExportReport : RecordReport
{
    public ExportReport() { }

    public ExportReport(RecordReport record)
        : base(record) { }

    /// <summary>Id of the record's lease.</summary>
    [JsonPropertyOrder(1)]
    public string? Lease { get; init; }

    /// <summary>Id of the cluster that has continued without this write, in an export of abandoned records.</summary>
    [JsonPropertyOrder(1)]
    public string? AbandonedBy { get; init; }

    /// <summary>Whether the key of an abandoned record is known to have had no record when the cluster left that history.</summary>
    [JsonPropertyOrder(1)]
    public bool? IsNew { get; init; }
}
