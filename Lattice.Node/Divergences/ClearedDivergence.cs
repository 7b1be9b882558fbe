using System.Text.Json;
using System.Text.Json.Serialization;
using Lattice.Core.Disk;
using Lattice.Core.Reports;

namespace Lattice.Node.Divergences;

/// <summary>
/// A divergence that was cleared while the node had no replicas. It is stored in the data directory until the node serves again,
/// and adds it to the cluster's audit log and incident history. Immutable.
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
/// <param name="Report">Folder that keeps the report.</param>
internal sealed record ClearedDivergence(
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
    private const int MaxBytes = 1 << 20;

    /// <summary>Takes the readable parts of a report.</summary>
    /// <param name="report">Null: it is unreadable.</param>
    public static ClearedDivergence Of(NodeSettings settings, DivergenceReport? report, string who, DateTimeOffset now)
    {
        DivergenceAnalysis? cause = report?.Analysis?.Rules;
        return new ClearedDivergence(
            now,
            who,
            report?.Id ?? FormattableString.Invariant($"{now:yyyyMMddTHHmmss}-node{settings.Node}-unreadable"),
            report?.When ?? now,
            report?.Group ?? 0,
            report?.Index ?? 0,
            report is null ? "" : ToKebabCase(report.Detection.Kind.ToString()),
            report?.Detection.Message ?? "The report could not be read.",
            cause is null ? "" : ToKebabCase(cause.Class.ToString()),
            cause?.RootCause ?? "",
            cause?.Confidence ?? 0,
            Path.Combine(settings.Storage.DataDirectory, DivergedData.FolderName)
        );
    }

    /// <summary>Returns null if the file is missing or damaged.</summary>
    public static ClearedDivergence? Read(IDisk disk, string directory)
    {
        try
        {
            return disk.ReadText(Path.Combine(directory, FileName), MaxBytes) is { } text
                ? JsonSerializer.Deserialize(text, ClearanceJson.Default.ClearedDivergence)
                : null;
        }
        catch (JsonException)
        {
            return null;
        }
    }

    /// <summary>Deletes the file after the divergence was reported to the cluster.</summary>
    public static void Remove(IDisk disk, string directory) => disk.Delete(Path.Combine(directory, FileName));

    /// <summary>Converts an enum member's name to kebab case, as in reports.</summary>
    public static string ToKebabCase(string name) => JsonNamingPolicy.KebabCaseLower.ConvertName(name);

    public void Write(IDisk disk, string directory)
    {
        string path = Path.Combine(directory, FileName);
        disk.ReplaceText(path, JsonSerializer.Serialize(this, ClearanceJson.Default.ClearedDivergence));

        // The command may run as root, and the node's user has to read the file.
        disk.Directories.TakeOwnerOfParent(path);
    }

    public Incident ToIncident(int node) =>
        new()
        {
            Id = Id,
            At = FoundAt,
            Group = Group,
            Kind = IncidentKind.Halt,
            Nodes = [node],
            Index = Index,
            Check = Check,
            Message = Message,
            Class = Class,
            RootCause = RootCause,
            Confidence = Confidence,
            Report = Report,
        };
}

[JsonSourceGenerationOptions(PropertyNamingPolicy = JsonKnownNamingPolicy.CamelCase, WriteIndented = true)]
[JsonSerializable(typeof(ClearedDivergence))]
internal sealed partial class ClearanceJson : JsonSerializerContext;
