using System.Collections.Immutable;
using System.Text.Json;
using System.Text.Json.Serialization;

namespace Lattice.Core.Catalog;

/// <summary>
/// Addresses of the nodes that an operator added, a record of the system group. Members accept these nodes regardless of their
/// own configuration files. Nodes in the configuration files need no entry here.
/// </summary>
public sealed record NodeRegistry
{
    /// <summary>Key of the record in the system group.</summary>
    internal const string Key = "cluster/nodes";

    internal static NodeRegistry Empty { get; } = new();

    /// <summary>Format version of the record.</summary>
    [JsonRequired]
    public int Version { get; init; } = 1;

    /// <summary>Address of each node for the other nodes, host:port, by node id.</summary>
    public ImmutableSortedDictionary<int, string> Addresses { get; init; } = ImmutableSortedDictionary<int, string>.Empty;

    internal byte[] Encode() => JsonSerializer.SerializeToUtf8Bytes(this, CatalogJson.Default.NodeRegistry);

    /// <exception cref="CatalogFormatException">The record has a newer format, or is damaged.</exception>
    internal static NodeRegistry Decode(ReadOnlySpan<byte> value) =>
        SystemRecord.Decode(Key, value, CatalogJson.Default.NodeRegistry, static r => r.Version);
}
