using System.Text.Json;
using Lattice.Cli.Output;
using Lattice.Grains.Requests;
using Lattice.Silo.Records;

namespace Lattice.Cli.Export;

/// <summary>A record in the output of <c>scan</c>, <c>backup list</c> and <c>export-abandoned</c>.</summary>
/// <param name="Found">The record.</param>
/// <param name="Lease">Its lease; 0 if it has none.</param>
internal readonly record struct ExportedRecord(ScannedRecord Found, ulong Lease = 0)
{
    public ExportReport Report(bool hasValue) => new(RecordReport.Of(Found, hasValue)) { Lease = Lease == 0 ? null : $"{Lease:x16}" };

    /// <summary>Prints the record on one line.</summary>
    public Task PrintAsync(LineBuffer lines, bool onlyKeys, bool json)
    {
        if (json)
        {
            return lines.WriteLineAsync(JsonSerializer.Serialize(Report(hasValue: !onlyKeys), CliJson.Lines.ExportReport));
        }

        string key = ByteText.Escape(Found.Key.Span);
        return lines.WriteLineAsync(onlyKeys ? key : $"{key}\t{ByteText.Escape(Found.Record.Value.Span)}");
    }
}
