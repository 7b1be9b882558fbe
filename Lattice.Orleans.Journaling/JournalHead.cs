using System.Text.Json;
using System.Text.Json.Serialization;
using Lattice.Client.Core.Applications;
using Lattice.Grains.Requests;
using Orleans.Journaling;

namespace Lattice.Orleans.Journaling;

/// <summary>The record that says which segments a journal has, as JSON. Every change of the journal replaces it.</summary>
/// <param name="Generation">A random part of the segments' keys. Each replacement of the contents has another.</param>
/// <param name="Segments">Number of the segments, which are numbered from 0 on.</param>
/// <param name="Bytes">Their size.</param>
/// <param name="ReplacedBytes">That size after the last replacement.</param>
/// <param name="Write">A random id of the last change of the contents; empty if there was none. It fences other writers.</param>
/// <param name="Tag">A random id of the last change of the properties. It is the ETag, which an append leaves valid.</param>
/// <param name="FormatKey">Orleans' name for the format of the contents.</param>
/// <param name="Properties">The caller's metadata.</param>
/// <param name="IsDeleted">Whether the journal is deleted, and its segments may be left.</param>
/// <param name="Format">Version of this format.</param>
internal sealed record JournalHead(
    string Generation,
    int Segments,
    long Bytes,
    long ReplacedBytes,
    string Write,
    string Tag,
    string? FormatKey,
    Dictionary<string, string> Properties,
    bool IsDeleted = false,
    int Format = RecordFormat.Current
)
{
    // Each segment costs a record, however small it is.
    private const int BytesPerSegment = 200;
    private const int SmallestCompactedBytes = 64 << 10;

    /// <summary>Whether the journal has doubled since its last replacement. So each byte is written a constant number of times.</summary>
    [JsonIgnore]
    public bool NeedsCompaction => Bytes + ((long)Segments * BytesPerSegment) > SmallestCompactedBytes + (2 * ReplacedBytes);

    [JsonIgnore]
    public IJournalMetadata Metadata => new JournalMetadata(FormatKey, Tag, Properties);

    public static JournalHead New() =>
        new(StateValue.NewId(), Segments: 0, Bytes: 0, ReplacedBytes: 0, Write: "", StateValue.NewId(), FormatKey: null, []);

    public static JournalHead? Decode(LatticeRecord? record)
    {
        JournalHead? head = record is null ? null : JsonSerializer.Deserialize(record.Value.Span, JournalHeadJson.Default.JournalHead);
        RecordFormat.Check(head?.Format ?? RecordFormat.Current, "The journal");
        return head;
    }

    /// <summary>Returns null also for a journal that is being deleted.</summary>
    public static JournalHead? DecodeExisting(LatticeRecord? record) => Decode(record) is { IsDeleted: false } head ? head : null;

    public byte[] Encode() => JsonSerializer.SerializeToUtf8Bytes(this, JournalHeadJson.Default.JournalHead);
}

[JsonSourceGenerationOptions(PropertyNamingPolicy = JsonKnownNamingPolicy.CamelCase)]
[JsonSerializable(typeof(JournalHead))]
internal sealed partial class JournalHeadJson : JsonSerializerContext;
