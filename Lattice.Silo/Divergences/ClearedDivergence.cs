using System.Text.Json;
using System.Text.Json.Serialization;
using Lattice.Core.Reports;
using Lattice.Silo.Configuration;

namespace Lattice.Silo.Divergences;

/// <summary>
/// A divergence that an operator cleared while the node was stopped. It is stored in the data directory until the next start,
/// when the node adds it to the cluster's audit log and incident history. Immutable.
/// </summary>
/// <param name="At">Time of the clearance.</param>
/// <param name="Who">Operator who cleared it.</param>
/// <param name="Id">Id of the divergence report.</param>
/// <param name="FoundAt">Time of the detection.</param>
/// <param name="Group">Raft group.</param>
/// <param name="Index">Index of the log entry; 0: none.</param>
/// <param name="Check">Check that detected the divergence.</param>
/// <param name="Message">Description of the divergence.</param>
/// <param name="Class">Class of the root cause.</param>
/// <param name="RootCause">Root cause in one sentence.</param>
/// <param name="Confidence">Confidence in the root cause, from 0 to 1.</param>
/// <param name="Report">Directory of the archived report.</param>
public sealed record ClearedDivergence(
    DateTimeOffset At,
    string Who,
    string Id,
    DateTimeOffset FoundAt,
    uint Group,
    ulong Index,
    string Check,
    string Message,
    string Class,
    string RootCause,
    double Confidence,
    string Report
)
{
    private const string FileName = "divergence-cleared.json";

    /// <summary>Writes the file, with the readable parts of the report.</summary>
    /// <param name="settings">Settings of the node.</param>
    /// <param name="who">Operator who clears the divergence.</param>
    /// <param name="now">Current time.</param>
    /// <param name="report">The report; null: it is unreadable.</param>
    public static void Save(NodeSettings settings, string who, DateTimeOffset now, DivergenceReport? report) =>
        Save(settings.Node, settings.Storage.DataDirectory, who, now, report);

    /// <summary>Writes the file into the data directory of a node.</summary>
    internal static void Save(int node, string directory, string who, DateTimeOffset now, DivergenceReport? report)
    {
        DivergenceAnalysis? cause = report?.Analysis?.Rules;
        var cleared = new ClearedDivergence(
            now,
            who,
            report?.Id ?? FormattableString.Invariant($"{now:yyyyMMddTHHmmss}-node{node}-unreadable"),
            report?.When ?? now,
            report?.Group ?? 0,
            report?.Index ?? 0,
            report is null ? "" : ToKebabCase(report.Detection.Kind.ToString()),
            report?.Detection.Message ?? "The report could not be read.",
            cause is null ? "" : ToKebabCase(cause.Class.ToString()),
            cause?.RootCause ?? "",
            cause?.Confidence ?? 0,
            Path.Combine(directory, DivergedDataArchive.FolderName)
        );
        File.WriteAllText(Path.Combine(directory, FileName), JsonSerializer.Serialize(cleared, ClearanceJson.Default.ClearedDivergence));
    }

    /// <summary>Reads the file. Returns null if it is missing or damaged.</summary>
    internal static ClearedDivergence? Read(NodeSettings settings)
    {
        try
        {
            return File.Exists(PathOf(settings))
                ? JsonSerializer.Deserialize(File.ReadAllText(PathOf(settings)), ClearanceJson.Default.ClearedDivergence)
                : null;
        }
        catch (JsonException)
        {
            return null;
        }
    }

    /// <summary>Deletes the file after the divergence was reported to the cluster.</summary>
    internal static void Remove(NodeSettings settings) => File.Delete(PathOf(settings));

    /// <summary>Converts an enum member's name to kebab case, as in reports.</summary>
    internal static string ToKebabCase(string name) => JsonNamingPolicy.KebabCaseLower.ConvertName(name);

    private static string PathOf(NodeSettings settings) => Path.Combine(settings.Storage.DataDirectory, FileName);
}

[JsonSourceGenerationOptions(PropertyNamingPolicy = JsonKnownNamingPolicy.CamelCase, WriteIndented = true)]
[JsonSerializable(typeof(ClearedDivergence))]
internal sealed partial class ClearanceJson : JsonSerializerContext;
