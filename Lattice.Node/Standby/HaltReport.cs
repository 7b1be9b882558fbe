using System.Text.Json;
using Lattice.Core.Disk;

namespace Lattice.Node.Standby;

/// <summary>Why a node of a standby has halted. It does not follow while this file exists.</summary>
/// <param name="Timeline">Id of the timeline, in hexadecimal.</param>
/// <param name="Segment">The segment that it was replaying.</param>
/// <param name="MatchedUntil">The last moment at which all digests matched.</param>
internal sealed record HaltReport(
    DateTimeOffset At,
    string Source,
    string Timeline,
    long Segment,
    DateTimeOffset MatchedUntil,
    string Cause
)
{
    private const int MaxBytes = 64 << 10;

    public static string PathIn(string directory) => Path.Combine(directory, "standby-report.json");

    /// <summary>Returns the cause in the report of a data directory; null if it has none.</summary>
    public static string? ReadCause(IDisk disk, string directory)
    {
        try
        {
            return disk.ReadText(PathIn(directory), MaxBytes) is { } json
                ? JsonSerializer.Deserialize(json, StandbyJson.Default.HaltReport)?.Cause ?? ""
                : null;
        }
        catch (JsonException)
        {
            return "The report cannot be read.";
        }
    }

    public void Save(IDisk disk, string directory) =>
        disk.ReplaceText(PathIn(directory), JsonSerializer.Serialize(this, StandbyJson.Default.HaltReport));
}
