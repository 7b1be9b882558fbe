using System.Security.Cryptography;
using System.Text.Json;
using System.Text.Json.Serialization;
using Lattice.Grains.Requests;

namespace Lattice.Client.Core.Applications;

/// <summary>The record <c>progress</c> of an index, as JSON.</summary>
/// <param name="Kinds">The names and grain types of the states that the build reads.</param>
/// <param name="Outlived">Silos without the index that were dead when the build began, or that host none of these grains.</param>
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
    // Version 0.4.0 rejects this format. It would otherwise replace a suspension, and build the index.
    private const int SuspendedFormat = 2;

    public static IndexProgress None { get; } = new([], []);

    /// <summary>Identifies the function that the build uses. Null: silos of version 0.4.0 have maintained the index.</summary>
    public string? Function { get; init; }

    /// <summary>Whether the build has deleted the stale entries, which is its first step.</summary>
    public bool IsSwept { get; init; }

    /// <summary>
    /// Set when the build of a unique index has read all states, but has met obstacles. It has a hash of each entry that the build could
    /// not add. All other values have their entries, so grains can take them and thus correct their states.
    /// </summary>
    public string[]? Contested { get; init; }

    /// <summary>Whether a program is writing states without their entries. It renews the record, which expires after its end.</summary>
    public bool IsSuspended { get; init; }

    public string Record { get; } = RecordTag.IndexProgress.Name;

    [JsonIgnore]
    public bool HasAdvanced => IsComplete || IsSwept || After is not null || Contested is not null;

    public static IndexProgress Suspended(string reason) => None with { IsSuspended = true, Obstacle = reason, Format = SuspendedFormat };

    public static IndexProgress Decode(LatticeRecord? record)
    {
        IndexProgress progress = record is null ? None : JsonSerializer.Deserialize(record.Value.Span, IndexJson.Default.IndexProgress)!;
        RecordFormat.Check(progress.Format, "The index", newest: SuspendedFormat);
        return progress;
    }

    public static string HashOf(byte[] entry) => Convert.ToHexStringLower(SHA256.HashData(entry), 0, 8);

    /// <summary>Whether the entry of a unique index shows reliably who has its value.</summary>
    public bool Decides(byte[] entry) => IsComplete || Contested?.Contains(HashOf(entry)) == false;

    public byte[] Encode() => JsonSerializer.SerializeToUtf8Bytes(this, IndexJson.Default.IndexProgress);
}

[JsonSourceGenerationOptions(PropertyNamingPolicy = JsonKnownNamingPolicy.CamelCase)]
[JsonSerializable(typeof(IndexProgress))]
internal sealed partial class IndexJson : JsonSerializerContext;
