using System.Text;
using System.Text.Json;
using System.Text.Json.Nodes;
using System.Text.Json.Serialization;
using Lattice.Grains.Requests;

namespace Lattice.Client.Core.Applications;

/// <summary>The record <c>SERVICE/layout</c>, as JSON. All silos and clients follow it, whatever their options are.</summary>
/// <param name="Format">Version of the format.</param>
/// <param name="Version">Number of its changes.</param>
/// <param name="Owner">The application that has started first with a default service id of Orleans; null for other service ids.</param>
/// <param name="States">The states that grain classes have declared.</param>
/// <param name="Indexes">The indexes of all storages.</param>
/// <param name="Streams">The stream providers, by their names.</param>
internal sealed record Layout(
    int Format,
    long Version,
    string? Owner,
    DeclaredState[] States,
    IndexLayout[] Indexes,
    IReadOnlyDictionary<string, StreamLayout> Streams
)
{
    public const string PauseNotice =
        "This cluster is a copy for tests, so the application fires no reminders or copied jobs, and delivers no events. "
        + "'lattice applications resume' ends that";

    public static Layout None { get; } = new(RecordFormat.Current, Version: 0, Owner: null, [], [], new Dictionary<string, StreamLayout>());

    public string Record { get; } = RecordTag.Layout.Name;

    /// <summary>Set in a copy for tests. Its silos fire no reminders or copied jobs, and deliver no events.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public bool IsPaused { get; init; }

    /// <summary>The members that a later release has added. A change keeps them.</summary>
    [JsonExtensionData]
    public Dictionary<string, JsonElement>? Unknown { get; set; }

    public static byte[] KeyOf(string service) => RecordKey.Prefix(service, Folders.Layout)[..^1];

    /// <exception cref="InvalidDataException">Another program has written the record.</exception>
    public static Layout Decode(LatticeRecord? record, string service)
    {
        if (record is null)
        {
            return None;
        }

        if (ProviderRecords.KindOf(KeyOf(service), record.Value.Span) != RecordKind.Layout)
        {
            throw new InvalidDataException(
                $"The record '{service}/{Folders.Layout}' is not the layout of an Orleans application. Move its value to another key."
            );
        }

        Layout layout = JsonSerializer.Deserialize(record.Value.Span, LayoutJson.Default.Layout)!;
        RecordFormat.Check(layout.Format, "The layout of the application");
        return layout;
    }

    /// <summary>Sets <see cref="IsPaused"/> in a stored layout. The bytes are the same on every node, whatever its format is.</summary>
    public static byte[] Pause(ReadOnlySpan<byte> stored)
    {
        JsonNode layout = JsonNode.Parse(stored)!;
        layout["isPaused"] = true;
        return Encoding.UTF8.GetBytes(layout.ToJsonString());
    }

    public Layout With(string provider, StreamLayout streams) =>
        this with
        {
            Streams = new Dictionary<string, StreamLayout>(Streams, StringComparer.Ordinal) { [provider] = streams },
        };

    /// <summary>Returns the same object if there is no such index, or the change returns an equal one.</summary>
    public Layout With(string index, Func<IndexLayout, IndexLayout> change)
    {
        IndexLayout[] changed = Array.ConvertAll(Indexes, known => known.Id == index ? change(known) : known);
        return changed.SequenceEqual(Indexes) ? this : this with { Indexes = changed };
    }

    public byte[] Encode() => JsonSerializer.SerializeToUtf8Bytes(this, LayoutJson.Default.Layout);
}

/// <summary>The states of one name that the grains of one type have.</summary>
/// <param name="Storage">Name of their storage.</param>
/// <param name="Name">Name of the states.</param>
/// <param name="Grain">The grain type.</param>
/// <param name="Class">Their class on the silo that has started last.</param>
internal sealed record DeclaredState(string Storage, string Name, string Grain, string? Class)
{
    public bool IsSameKind(DeclaredState other) => (Storage, Name, Grain) == (other.Storage, other.Name, other.Grain);
}

[JsonSourceGenerationOptions(PropertyNamingPolicy = JsonKnownNamingPolicy.CamelCase)]
[JsonSerializable(typeof(Layout))]
[JsonSerializable(typeof(SiloAnnouncement))]
[JsonSerializable(typeof(DeliveryError))]
[JsonSerializable(typeof(MirrorHeartbeat))]
[JsonSerializable(typeof(SiloRequest))]
[JsonSerializable(typeof(SiloAnswer))]
internal sealed partial class LayoutJson : JsonSerializerContext;
