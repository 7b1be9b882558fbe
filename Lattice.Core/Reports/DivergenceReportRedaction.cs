using System.Diagnostics.CodeAnalysis;
using System.Globalization;
using Lattice.Core.Divergences;

namespace Lattice.Core.Reports;

/// <summary>Removes the data of applications from a report.</summary>
public static class DivergenceReportRedaction
{
    /// <summary>
    /// Replaces each key by "key 1", "key 2" and so on, in the order of <see cref="DivergenceReport.Keys"/>. A key has the same number in
    /// all parts of the report. The texts of a report name no keys.
    /// </summary>
    public static DivergenceReport WithoutKeys(this DivergenceReport report)
    {
        var names = new Dictionary<string, string>(StringComparer.Ordinal);
        return report with
        {
            Keys = [.. report.Keys.Select(k => k with { Key = NameOf(k.Key) })],
            Effects = [.. report.Effects.Select(e => e with { Key = NameOf(e.Key) })],
            Command = report.Command is { } command ? command with { Keys = [.. command.Keys.Select(NameOf)] } : null,
        };

        string NameOf(string key)
        {
            names.TryAdd(key, string.Create(CultureInfo.InvariantCulture, $"key {names.Count + 1}"));
            return names[key];
        }
    }

    /// <summary>Removes the values. Their lengths, hashes and differences remain.</summary>
    public static DivergenceReport WithoutValues(this DivergenceReport report) =>
        report with
        {
            Keys = [.. report.Keys.Select(k => k with { Own = Redact(k.Own), Expected = Redact(k.Expected) })],
            Effects = [.. report.Effects.Select(e => e with { Machine = Redact(e.Machine), Model = Redact(e.Model) })],
        };

    private static ReportedChange? Redact(ReportedChange? change) =>
        change is null ? null : new ReportedChange(Redact(change.Before), Redact(change.After));

    [return: NotNullIfNotNull(nameof(record))]
    private static ReportedRecord? Redact(ReportedRecord? record) =>
        record?.Value is { } value
            ? record with
            {
                Value = null,
                ValueHash = RedactedHash.Of(Convert.FromBase64String(value)),
                Checksum = RedactedHash.OfChecksum(record.Checksum),
            }
            : record;
}
