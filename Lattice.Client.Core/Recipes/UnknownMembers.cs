using System.Text;
using System.Text.Json;
using System.Text.Json.Nodes;

namespace Lattice.Client.Core.Recipes;

/// <summary>Keeps an update of a <see cref="LatticeValues{T}"/> from losing what another program has stored.</summary>
internal static class UnknownMembers
{
    /// <summary>Adds the stored members that the class does not have to a new value. Another version of the program needs them.</summary>
    /// <param name="stored">The former value.</param>
    /// <param name="known">That value after it was read and written again.</param>
    /// <param name="updated">The new value.</param>
    /// <param name="ignoresCase">Whether the serializer reads names in any case.</param>
    public static byte[] Keep(ReadOnlySpan<byte> stored, ReadOnlySpan<byte> known, byte[] updated, bool ignoresCase)
    {
        if (stored.SequenceEqual(known))
        {
            return updated;
        }

        // The serializer has read the stored value, so this has to accept whatever its options allow.
        var lenient = new JsonDocumentOptions
        {
            AllowTrailingCommas = true,
            CommentHandling = JsonCommentHandling.Skip,
            MaxDepth = 1000,
        };
        JsonNode? result = JsonNode.Parse(updated, documentOptions: lenient);
        Keep(
            JsonElement.Parse(stored, lenient),
            JsonElement.Parse(known, lenient),
            result,
            ignoresCase ? StringComparer.OrdinalIgnoreCase : StringComparer.Ordinal
        );
        return result is null ? updated : Encoding.UTF8.GetBytes(result.ToJsonString());
    }

    private static void Keep(JsonElement stored, JsonElement known, JsonNode? updated, StringComparer comparer)
    {
        if (stored.ValueKind != JsonValueKind.Object || known.ValueKind != JsonValueKind.Object || updated is not JsonObject result)
        {
            return;
        }

        // An object of another subclass has replaced it.
        if (known.TryGetProperty("$type", out JsonElement type) && type.GetRawText() != result["$type"]?.ToJsonString())
        {
            return;
        }

        var names = known.EnumerateObject().Select(member => member.Name).ToHashSet(comparer);
        foreach (JsonProperty member in stored.EnumerateObject())
        {
            if (names.TryGetValue(member.Name, out string? name))
            {
                Keep(member.Value, known.GetProperty(name), result[name], comparer);
            }
            else
            {
                result.TryAdd(member.Name, JsonNode.Parse(member.Value.GetRawText()));
            }
        }
    }
}
