using System.Runtime.InteropServices;
using System.Text.Json;
using Lattice.Client.Core.GrainData;

namespace Lattice.Orleans.Json;

/// <summary>
/// Finds a value that is lost when a stored state is read and written again, because the class has no member for it. It compares the two
/// texts, so it works with every chosen serializer that writes JSON.
/// </summary>
internal static class DroppedMembers
{
    /// <summary>Returns the path of the first such member, such as <c>.Address.Zip</c>; null if there is none.</summary>
    public static string? Find(JsonElement stored, JsonElement rewritten) =>
        (stored.ValueKind, rewritten.ValueKind) switch
        {
            (JsonValueKind.Object, JsonValueKind.Object) => FindInObject(stored, rewritten),
            (JsonValueKind.Array, JsonValueKind.Array) when stored.GetArrayLength() == rewritten.GetArrayLength() => stored
                .EnumerateArray()
                .Zip(rewritten.EnumerateArray(), Find)
                .FirstOrDefault(path => path is not null),
            _ => null,
        };

    private static string? FindInObject(JsonElement stored, JsonElement rewritten)
    {
        // Another order of the members can move an object, and leave a reference in its place.
        if (Metadata.Of(stored).Reference is not null || Metadata.Of(rewritten).Reference is not null)
        {
            return null;
        }

        ILookup<string, JsonElement> byName = rewritten.EnumerateObject().ToLookup(JsonText.NameOf, member => member.Value);
        ILookup<string, JsonElement> bySimilarName = rewritten
            .EnumerateObject()
            .ToLookup(member => JsonMember.Simplify(JsonText.NameOf(member)), member => member.Value, StringComparer.OrdinalIgnoreCase);
        foreach ((string name, JsonElement value) in stored.EnumerateObject().Select(member => (JsonText.NameOf(member), member.Value)))
        {
            if (Metadata.IsName(name) || !HasContent(value))
            {
                continue;
            }

            JsonElement kept = byName[name].Concat(bySimilarName[JsonMember.Simplify(name)]).FirstOrDefault();
            if ((kept.ValueKind == JsonValueKind.Undefined ? "" : Find(value, kept)) is { } below)
            {
                return name == Metadata.ItemsName ? below : $".{name}{below}";
            }
        }

        return null;
    }

    /// <summary>Serializers differ in whether they write the other values.</summary>
    public static bool HasContent(JsonElement value) =>
        value.ValueKind switch
        {
            JsonValueKind.Null or JsonValueKind.False => false,
            JsonValueKind.Number => !value.TryGetDouble(out double number) || number != 0,
            JsonValueKind.String => !JsonMarshal.GetRawUtf8Value(value).SequenceEqual("\"\""u8),
            JsonValueKind.Array => value.GetArrayLength() > 0,
            _ => !IsEmptyCollection(value),
        };

    public static bool IsEmptyCollection(JsonElement value) =>
        value.ValueKind == JsonValueKind.Object
        && Metadata.Of(value) is { Type: not null } metadata
        && value.EnumerateObject().Skip(metadata.Count).All(IsEmptyItems);

    private static bool IsEmptyItems(JsonProperty member) =>
        member.NameEquals(Metadata.ItemsName) && member.Value.ValueKind == JsonValueKind.Array && member.Value.GetArrayLength() == 0;
}
