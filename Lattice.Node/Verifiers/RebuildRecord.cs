using System.Text.Json;
using System.Text.Json.Serialization;
using Lattice.Core.Disk;

namespace Lattice.Node.Verifiers;

/// <summary>The last time that a node cleared its own divergence. It is stored in the data directory. Immutable.</summary>
/// <param name="At">Null: the file is damaged.</param>
/// <param name="Incident">Id of the divergence report.</param>
/// <param name="IsAcknowledged">Whether an operator has taken note.</param>
internal sealed record RebuildRecord(DateTimeOffset? At, string Incident, bool IsAcknowledged = false)
{
    private const string FileName = "divergence-rebuilt.json";
    private const int MaxBytes = 4096;

    private static readonly TimeSpan ShortestInterval = TimeSpan.FromDays(1);

    /// <summary>Returns null if the node has never rebuilt itself.</summary>
    public static RebuildRecord? Read(IDisk disk, string directory)
    {
        try
        {
            return disk.ReadText(Path.Combine(directory, FileName), MaxBytes) is { } text
                ? JsonSerializer.Deserialize(text, RebuildJson.Default.RebuildRecord)
                : null;
        }
        catch (JsonException)
        {
            return new RebuildRecord(At: null, "unknown");
        }
    }

    public void Write(IDisk disk, string directory) =>
        disk.ReplaceText(Path.Combine(directory, FileName), JsonSerializer.Serialize(this, RebuildJson.Default.RebuildRecord) + "\n");

    /// <summary>Whether it is too early for another rebuild. A time from a wrong clock blocks for two days at most.</summary>
    public bool IsRecent(DateTimeOffset now) => At is not { } at || (now - at).Duration() < ShortestInterval;
}

[JsonSourceGenerationOptions(PropertyNamingPolicy = JsonKnownNamingPolicy.CamelCase, RespectRequiredConstructorParameters = true)]
[JsonSerializable(typeof(RebuildRecord))]
internal sealed partial class RebuildJson : JsonSerializerContext;
