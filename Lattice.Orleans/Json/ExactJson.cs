using System.Text.Json;
using Lattice.Orleans.Connections;
using Newtonsoft.Json;
using Orleans.Serialization.TypeSystem;
using Orleans.Storage;

namespace Lattice.Orleans.Json;

/// <summary>
/// The default format of states: the JSON of Orleans' serializer, with all that it omits. That serializer can still read it, as in version
/// 0.5.0. docs/internals/exact-json.md describes the format.
/// </summary>
/// <param name="settings">The settings of Orleans' JSON serializer, with the application's converters.</param>
/// <param name="types">Has the aliases of types.</param>
/// <param name="warnings">Gets the changes of a class that can be read in two ways.</param>
internal sealed class ExactJson(JsonSerializerSettings settings, TypeConverter types, SiloWarnings warnings)
{
    /// <summary>Greatest number of objects within each other. Each needs space on the stack.</summary>
    public const int MaxDepth = 500;

    // A list is an array within an object, and converters add their own levels.
    public static readonly JsonDocumentOptions Limits = new() { MaxDepth = 3 * MaxDepth };

    private readonly TypeShapes _shapes = new(settings, new TypeNames(settings.SerializationBinder!, types), warnings);

    /// <summary>Whether the bytes have this format. They may be indented, and version 0.6.0 may have wrapped them in an array.</summary>
    public static bool IsExact(ReadOnlySpan<byte> bytes)
    {
        ReadOnlySpan<byte> spaces = " \t\r\n"u8;
        ReadOnlySpan<byte> id = "\"$id\":"u8;
        ReadOnlySpan<byte> rest = bytes.TrimStart((byte)'[').TrimStart(spaces);
        if (!rest.StartsWith((byte)'{'))
        {
            return false;
        }

        rest = rest[1..].TrimStart(spaces);
        return rest.StartsWith(id) && rest[id.Length..].TrimStart(spaces).StartsWith("\"exact"u8);
    }

    /// <param name="state">The state.</param>
    /// <param name="isDoubtful">Whether only reading the JSON can show that it has all of the state.</param>
    public BinaryData Serialize<T>(T state, out bool isDoubtful)
    {
        var writer = new ExactWriter(_shapes, embedded: null);
        string json = writer.Write(state, typeof(T));
        isDoubtful = writer.IsDoubtful;
        return new BinaryData(JsonText.Encode(json));
    }

    /// <summary>Serializes Orleans' own data. Only the states within it pass through the application's serializer.</summary>
    public BinaryData SerializeAround<T>(T data, IGrainStorageSerializer application) =>
        new(JsonText.Encode(new ExactWriter(_shapes, EmbeddedStates.In(typeof(T), application)).Write(data, typeof(T))));

    /// <param name="bytes">They are <see cref="IsExact"/>.</param>
    /// <param name="application">Reads the states of <see cref="SerializeAround"/>.</param>
    public T Deserialize<T>(BinaryData bytes, IGrainStorageSerializer application)
    {
        var json = JsonElement.Parse(bytes.ToMemory().Span, Limits);
        JsonElement root = json.ValueKind == JsonValueKind.Array ? json[0] : json;
        var notes = ExactNotes.Of(root);
        EmbeddedStates? embedded = notes.HasEmbeddedStates ? EmbeddedStates.In(typeof(T), application) : null;
        return (T)new ExactReader(_shapes, root, notes, embedded).Read(typeof(T))!;
    }

    /// <inheritdoc cref="RenamedTypes.TryUpdate"/>
    public BinaryData? TryUpdateTypeNames<T>(BinaryData ofOrleans) => new RenamedTypes(_shapes).TryUpdate(ofOrleans, typeof(T));
}
