using System.Text.Json;
using System.Text.Json.Serialization;

namespace Lattice.Core.Catalog;

/// <summary>
/// The cluster's feature level, a record of the system group. Its leader writes it (<c>FeatureLevelController</c>), and never
/// lowers it.
/// </summary>
public sealed record ClusterLevel
{
    /// <summary>Key of the record in the system group.</summary>
    public const string Key = "cluster/level";

    /// <summary>No level has been set yet.</summary>
    internal static ClusterLevel Unset { get; } = new();

    /// <summary>Format version of the record.</summary>
    [JsonRequired]
    public int Version { get; init; } = 1;

    /// <summary>The level; 0: not set yet, which means the first level.</summary>
    public int Level { get; init; }

    /// <summary>A higher level that all members support; 0: none.</summary>
    public int Next { get; init; }

    /// <summary>Time since when all members support it, in milliseconds since 1970.</summary>
    public long NextSinceMs { get; init; }

    /// <summary>Returns the level in the record; 0 if there is none.</summary>
    public static int Of(SystemValue record) => record.Value.IsEmpty ? 0 : Decode(record.Value.Span).Level;

    internal byte[] Encode() => JsonSerializer.SerializeToUtf8Bytes(this, CatalogJson.Default.ClusterLevel);

    /// <exception cref="CatalogFormatException">The record has a newer format, or is damaged.</exception>
    internal static ClusterLevel Decode(ReadOnlySpan<byte> value) =>
        SystemRecord.Decode(Key, value, CatalogJson.Default.ClusterLevel, static l => l.Version);
}
