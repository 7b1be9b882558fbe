using System.Globalization;
using System.Text.Json;
using System.Text.Json.Serialization;

namespace Lattice.Client.Core.GrainData;

/// <summary>
/// The facts about a state that would confuse Orleans' JSON serializer if they stood at their values. They are the member <c>$exact</c> of
/// the root. A collection can have no further member, so they then continue its id. Most states need none.
/// </summary>
/// <remarks>A path names a value, as in <c>/Lines/0/Tags</c>.</remarks>
internal sealed class ExactNotes
{
    public const string Name = "$exact";

    /// <summary>The types that stand where another one is declared: the alias for each <c>$type</c>.</summary>
    public Dictionary<string, string>? Aliases { get; set; }

    /// <summary>By path: the type of a value without <c>$type</c>, such as a number that is declared as an object.</summary>
    public Dictionary<string, string>? Types { get; set; }

    /// <summary>By path: the comparer of a set or dictionary.</summary>
    public Dictionary<string, string>? Comparers { get; set; }

    /// <summary>By path: the JSON of the members of an application's own collection class.</summary>
    public Dictionary<string, string>? Members { get; set; }

    /// <summary>Whether the JSON has states that the application's serializer has written.</summary>
    public bool HasEmbeddedStates { get; set; }

    [JsonIgnore]
    public bool HasPaths => (Types ?? Comparers ?? Members) is not null;

    [JsonIgnore]
    public bool IsEmpty => Aliases is null && !HasPaths && !HasEmbeddedStates;

    /// <summary>Returns null for a path of null, which a reader uses if the notes have no paths.</summary>
    public static string? Below(string? path, string name) => path is null ? null : $"{path}/{Uri.EscapeDataString(name)}";

    /// <inheritdoc cref="Below(string?, string)"/>
    public static string? Below(string? path, int index) => path is null ? null : Below(path, index.ToString(CultureInfo.InvariantCulture));

    public static string? Find(Dictionary<string, string>? notes, string? key) => key is null ? null : notes?.GetValueOrDefault(key);

    public static ExactNotes Of(JsonElement root)
    {
        if (Metadata.Of(root).Id != Metadata.RootId)
        {
            return new ExactNotes();
        }

        string id = root.EnumerateObject().First().Value.GetString()!;
        if (id.Length > Metadata.RootId.Length)
        {
            return JsonSerializer.Deserialize(id.AsSpan(Metadata.RootId.Length), NotesJson.Default.ExactNotes)!;
        }

        // A dictionary may have such a key, but no value without a type.
        bool hasNotes =
            root.TryGetProperty(Name, out JsonElement notes) && notes.ValueKind == JsonValueKind.Object && Metadata.Of(notes) == default;
        return hasNotes ? notes.Deserialize(NotesJson.Default.ExactNotes)! : new ExactNotes();
    }

    public string Encode() => JsonSerializer.Serialize(this, NotesJson.Default.ExactNotes);
}

[JsonSourceGenerationOptions(
    PropertyNamingPolicy = JsonKnownNamingPolicy.CamelCase,
    DefaultIgnoreCondition = JsonIgnoreCondition.WhenWritingDefault
)]
[JsonSerializable(typeof(ExactNotes))]
internal sealed partial class NotesJson : JsonSerializerContext;
