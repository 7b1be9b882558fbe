using System.Text.Json;
using System.Text.Json.Serialization;
using Lattice.Grains.Requests;
using Lattice.Orleans.Connections;

namespace Lattice.Orleans.Indexes;

/// <summary>The record <c>progress</c> of an index, as JSON.</summary>
/// <param name="Kinds">The names and grain types of the states that the build reads.</param>
/// <param name="Outlived">Silos without the index that were dead when the build began.</param>
/// <param name="IsComplete">Whether the build has ended.</param>
/// <param name="After">Position of the last state that it has read; null: none.</param>
/// <param name="States">Number of the states that it has read.</param>
/// <param name="Obstacle">Why it cannot continue; null: it can.</param>
/// <param name="Format">Version of the format.</param>
internal sealed record IndexProgress(
    string[] Kinds,
    string[] Outlived,
    bool IsComplete = false,
    string? After = null,
    long States = 0,
    string? Obstacle = null,
    int Format = RecordFormat.Current
)
{
    public static IndexProgress None { get; } = new([], []);

    public static IndexProgress Decode(LatticeRecord? record)
    {
        IndexProgress progress = record is null ? None : JsonSerializer.Deserialize(record.Value.Span, IndexJson.Default.IndexProgress)!;
        RecordFormat.Check(progress.Format, "The index");
        return progress;
    }

    public byte[] Encode() => JsonSerializer.SerializeToUtf8Bytes(this, IndexJson.Default.IndexProgress);
}

[JsonSourceGenerationOptions(PropertyNamingPolicy = JsonKnownNamingPolicy.CamelCase)]
[JsonSerializable(typeof(IndexProgress))]
internal sealed partial class IndexJson : JsonSerializerContext;
