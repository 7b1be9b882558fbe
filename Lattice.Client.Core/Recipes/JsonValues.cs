using System.Diagnostics.CodeAnalysis;
using System.Reflection;
using System.Text;
using System.Text.Json;
using System.Text.Json.Nodes;
using System.Text.Json.Serialization.Metadata;

namespace Lattice.Client.Core.Recipes;

/// <summary>Keeps the defaults of System.Text.Json from losing a part of a <see cref="LatticeValues{T}"/>.</summary>
internal static class JsonValues
{
    public const string NeedsReflection = "Pass a JsonTypeInfo from a source-generated context.";

    /// <summary>Also stores public fields, such as those of a tuple, and reads properties with a private setter or none.</summary>
    public static JsonSerializerOptions ByReflection
    {
        [RequiresUnreferencedCode(NeedsReflection), RequiresDynamicCode(NeedsReflection)]
        get =>
            field ??= new JsonSerializerOptions
            {
                IncludeFields = true,
                PropertyNameCaseInsensitive = true,
                TypeInfoResolver = new DefaultJsonTypeInfoResolver { Modifiers = { UsePrivateSetters } },
            };
    }

    /// <summary>Adds the stored members that the class does not have to a new value. Another version of the program needs them.</summary>
    /// <param name="stored">The former value.</param>
    /// <param name="known">That value after it was read and written again.</param>
    /// <param name="updated">The new value.</param>
    public static byte[] KeepUnknownMembers(ReadOnlySpan<byte> stored, ReadOnlySpan<byte> known, byte[] updated)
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
        Keep(JsonElement.Parse(stored, lenient), JsonElement.Parse(known, lenient), result);
        return result is null ? updated : Encoding.UTF8.GetBytes(result.ToJsonString());
    }

    private static void Keep(JsonElement stored, JsonElement known, JsonNode? updated)
    {
        if (stored.ValueKind != JsonValueKind.Object || known.ValueKind != JsonValueKind.Object || updated is not JsonObject result)
        {
            return;
        }

        var names = known.EnumerateObject().Select(member => member.Name).ToHashSet(StringComparer.OrdinalIgnoreCase);
        foreach (JsonProperty member in stored.EnumerateObject())
        {
            if (names.TryGetValue(member.Name, out string? name))
            {
                Keep(member.Value, known.GetProperty(name), result[name]);
            }
            else
            {
                result.TryAdd(member.Name, JsonNode.Parse(member.Value.GetRawText()));
            }
        }
    }

    [RequiresUnreferencedCode(NeedsReflection)]
    private static void UsePrivateSetters(JsonTypeInfo type)
    {
        foreach (JsonPropertyInfo member in type.Properties)
        {
            if (member is { Set: null, Get: not null, AssociatedParameter: null, AttributeProvider: PropertyInfo property })
            {
                member.Set = property.SetMethod is null ? FindFieldSetter(property) : property.SetValue;
            }
        }
    }

    /// <summary>Returns null for a computed property.</summary>
    [RequiresUnreferencedCode(NeedsReflection)]
    private static Action<object, object?>? FindFieldSetter(PropertyInfo property) =>
        property.DeclaringType!.GetField($"<{property.Name}>k__BackingField", BindingFlags.Instance | BindingFlags.NonPublic) is { } backing
            ? backing.SetValue
            : null;
}
