using System.Text.Json;
using System.Text.Json.Serialization;

namespace Lattice.Core.Catalog;

/// <summary>
/// The node that an operator chose as leader of all groups, a record of the system group. It therefore persists across restarts
/// of all nodes. Without it, leaders are distributed over the nodes.
/// </summary>
public sealed record LeaderPreference
{
    /// <summary>Key of the record in the system group.</summary>
    internal const string Key = "cluster/leaders";

    internal static LeaderPreference None { get; } = new();

    /// <summary>Format version of the record.</summary>
    [JsonRequired]
    public int Version { get; init; } = 1;

    /// <summary>The node; 0: none.</summary>
    public int Node { get; init; }

    internal byte[] Encode() => JsonSerializer.SerializeToUtf8Bytes(this, CatalogJson.Default.LeaderPreference);

    /// <exception cref="CatalogFormatException">The record has a newer format, or is damaged.</exception>
    internal static LeaderPreference Decode(ReadOnlySpan<byte> value) =>
        SystemRecord.Decode(Key, value, CatalogJson.Default.LeaderPreference, static p => p.Version);
}
