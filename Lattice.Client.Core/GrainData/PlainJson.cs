using System.Buffers;
using System.Text.Encodings.Web;
using System.Text.Json;
using System.Text.Unicode;

namespace Lattice.Client.Core.GrainData;

/// <summary>A value that the application's serializer has written.</summary>
/// <param name="Json">The value as <see cref="PlainJson"/>; null if it is no JSON.</param>
/// <param name="Stored">The value as it is stored.</param>
/// <param name="Type">Name of its class; null if the serializer stores none.</param>
internal sealed record PlainValue(byte[]? Json, ReadOnlyMemory<byte> Stored, string? Type = null);

/// <summary>
/// Rewrites a stored state as the JSON that its class suggests, without the <see cref="Metadata"/> of the serializer. A list is an array.
/// An object that the state has twice stands at both places, and a reference to an object from within itself is null.
/// </summary>
internal sealed class PlainJson
{
    public const int MaxDepth = 500;

    // References can multiply the size of a state.
    private const int MaxBytes = 64 << 20;

    private static readonly JsonWriterOptions Writing = new()
    {
        Encoder = JavaScriptEncoder.UnsafeRelaxedJsonEscaping,
        MaxDepth = MaxDepth,
    };

    private readonly Dictionary<string, JsonElement> _objects = [];
    private readonly HashSet<string> _enclosing = [];
    private readonly ExactNotes _notes;

    // In the JSON of other serializers, names that begin with '$' are data.
    private readonly bool _hasMetadata;
    private long _bytes;

    private PlainJson(JsonElement root) =>
        (_notes, _hasMetadata) = (ExactNotes.Of(root), Metadata.Of(root) is var found && (found.Id is not null || HasAssembly(found.Type)));

    public static PlainValue Of(ReadOnlyMemory<byte> stored) =>
        TryRead(stored, root => new PlainJson(root).Convert(root, stored)) ?? new PlainValue(Json: null, stored);

    /// <summary>Returns the items of a stored list; null if it is no JSON.</summary>
    public static PlainValue[]? ItemsOf(ReadOnlyMemory<byte> stored) => TryRead(stored, root =>
        {
            var converter = new PlainJson(root);
            JsonElement items = root.ValueKind == JsonValueKind.Array ? root : root.GetProperty(Metadata.ItemsName);
            return items.EnumerateArray().Select(item => converter.Convert(item, BytesOf(item))).ToArray();
        });

    /// <summary>Returns null if the bytes are no JSON, or have another form than the function expects.</summary>
    public static T? TryRead<T>(ReadOnlyMemory<byte> stored, Func<JsonElement, T> read)
        where T : class?
    {
        if (!Utf8.IsValid(stored.Span))
        {
            return null;
        }

        try
        {
            using var document = JsonDocument.Parse(stored, new JsonDocumentOptions { MaxDepth = MaxDepth });
            return read(document.RootElement);
        }
        catch (Exception e) when (e is JsonException or InvalidOperationException or KeyNotFoundException or FormatException)
        {
            return null;
        }
    }

    public static byte[] BytesOf(JsonElement json) => System.Runtime.InteropServices.JsonMarshal.GetRawUtf8Value(json).ToArray();

    private static bool HasAssembly(string? type) => type?.Contains(',', StringComparison.Ordinal) == true;

    /// <summary>Turns <c>2:Shop.Cart, Shop</c> into <c>Shop.Cart</c>.</summary>
    private static string ClassOf(string type) =>
        HasAssembly(type) ? type[(type.IndexOf(':', StringComparison.Ordinal) + 1)..type.LastIndexOf(',')] : type;

    private PlainValue Convert(JsonElement json, ReadOnlyMemory<byte> stored)
    {
        var buffer = new ArrayBufferWriter<byte>(stored.Length + 1);
        using (var writer = new Utf8JsonWriter(buffer, Writing))
        {
            Write(json, writer);
        }

        _bytes += buffer.WrittenCount;
        Metadata metadata = Metadata.Of(json);
        string? type = _hasMetadata && metadata.Reference is { } id ? Metadata.Of(_objects[id]).Type : metadata.Type;
        return new PlainValue(buffer.WrittenSpan.ToArray(), stored, type is null ? null : ClassOf(type));
    }

    private void Write(JsonElement json, Utf8JsonWriter writer)
    {
        if (_bytes + writer.BytesCommitted + writer.BytesPending > MaxBytes)
        {
            throw new JsonException("The state is too large without its references.");
        }

        if (_hasMetadata && json.ValueKind == JsonValueKind.Object)
        {
            WriteReferenceOrObject(json, writer);
        }
        else if (_hasMetadata && json.ValueKind == JsonValueKind.Array)
        {
            WriteArray(json, writer);
        }
        else
        {
            json.WriteTo(writer);
        }
    }

    private void WriteArray(JsonElement json, Utf8JsonWriter writer)
    {
        writer.WriteStartArray();
        foreach (JsonElement item in json.EnumerateArray())
        {
            Write(item, writer);
        }

        writer.WriteEndArray();
    }

    private void WriteReferenceOrObject(JsonElement json, Utf8JsonWriter writer)
    {
        Metadata metadata = Metadata.Of(json);
        if (metadata.Reference is { } reference)
        {
            json = _objects[reference];
            metadata = Metadata.Of(json);
        }

        if (metadata.Id is not { } id)
        {
            WriteObject(json, metadata, writer);
        }
        else if (_enclosing.Add(id))
        {
            _objects[id] = json;
            WriteObject(json, metadata, writer);
            _enclosing.Remove(id);
        }
        else
        {
            writer.WriteNullValue();
        }
    }

    private void WriteObject(JsonElement json, Metadata metadata, Utf8JsonWriter writer)
    {
        if (FindWrappedValue(json, metadata) is { } value)
        {
            Write(value, writer);
            return;
        }

        // The names in a dictionary are data.
        bool isInstance =
            metadata.Type?.StartsWith("System.Collections.", StringComparison.Ordinal) == false
            && json.TryGetProperty(Metadata.IdsName, out _);
        writer.WriteStartObject();
        if (metadata.Type is { } type && (!HasAssembly(type) || (isInstance && IsSubclass(type))))
        {
            writer.WriteString(Metadata.TypeName, ClassOf(type));
        }

        foreach (JsonProperty member in json.EnumerateObject().Skip(metadata.Count))
        {
            string name = member.Name;
            if (isInstance && Metadata.IsName(name))
            {
                continue;
            }

            writer.WritePropertyName(isInstance && name.StartsWith(Metadata.HiddenMark) ? name[1..] : name);
            Write(member.Value, writer);
        }

        writer.WriteEndObject();
    }

    /// <summary>Only its type tells such an object from those of its siblings.</summary>
    private bool IsSubclass(string type) => _notes.Aliases?.ContainsKey(type) == true;

    /// <summary>A list and an array of bytes are stored as objects, so that they can have a type.</summary>
    private static JsonElement? FindWrappedValue(JsonElement json, Metadata metadata)
    {
        if (metadata.Count == 0 || json.GetPropertyCount() != metadata.Count + 1)
        {
            return null;
        }

        if (json.TryGetProperty(Metadata.ItemsName, out JsonElement items) && items.ValueKind == JsonValueKind.Array)
        {
            return items;
        }

        bool isBytes = metadata.Type?.StartsWith("System.Byte[]", StringComparison.Ordinal) == true;
        return isBytes && json.TryGetProperty(Metadata.ValueName, out JsonElement bytes) ? bytes : null;
    }
}
