using System.Text.Json;
using System.Text.Json.Serialization;
using Lattice.Grains.Requests;

namespace Lattice.Orleans.Indexes;

/// <summary>The record by which a silo says that it has an index, as JSON. Version 0.4.0 writes only <c>1</c>.</summary>
/// <param name="Function">Identifies the silo's function; null: unknown.</param>
/// <param name="Kinds">The names and grain types of the indexed states that the silo hosts; null: unknown.</param>
internal sealed record IndexAnnouncement(string? Function, string[]? Kinds)
{
    /// <summary>A silo that gets other values from the same function; null if none is known.</summary>
    public string? DisagreesWith { get; init; }

    [JsonIgnore]
    public bool WritesStates => Kinds is not [];

    public static IndexAnnouncement Decode(LatticeRecord record) =>
        record.Text == "1" ? new(null, null) : JsonSerializer.Deserialize(record.Value.Span, AnnouncementJson.Default.IndexAnnouncement)!;

    public bool ConflictsWith(string function) => WritesStates && Function is not null && Function != function;

    public byte[] Encode() => JsonSerializer.SerializeToUtf8Bytes(this, AnnouncementJson.Default.IndexAnnouncement);
}

[JsonSourceGenerationOptions(PropertyNamingPolicy = JsonKnownNamingPolicy.CamelCase)]
[JsonSerializable(typeof(IndexAnnouncement))]
internal sealed partial class AnnouncementJson : JsonSerializerContext;
