using System.Text.Json;

namespace Lattice.Client.Core.GrainData;

/// <summary>The members with which a stored object begins. Orleans' JSON serializer defines them.</summary>
/// <param name="Id">Lets later places refer to the object.</param>
/// <param name="Reference">The id of the object that this one stands for.</param>
/// <param name="Type">Name of its type.</param>
/// <param name="Count">Number of these members.</param>
internal readonly record struct Metadata(string? Id, string? Reference, string? Type, int Count)
{
    public const string IdName = "$id";
    public const string ReferenceName = "$ref";
    public const string TypeName = "$type";
    public const string ItemsName = "$values";
    public const string ValueName = "$value";

    /// <summary>Lists the <c>[Id]</c> of the members before it.</summary>
    public const string IdsName = "$ids";

    /// <summary>Begins the name of a member that Orleans' JSON serializer has to skip.</summary>
    public const char HiddenMark = '#';

    /// <summary>The id of the root. It marks JSON as exact, because Orleans' JSON serializer numbers all objects.</summary>
    public const string RootId = "exact";

    public static bool IsName(string name) => name is IdName or TypeName or IdsName or ExactNotes.Name;

    /// <summary>The type comes last. A dictionary may continue with a key of the same name.</summary>
    public static Metadata Of(JsonElement json)
    {
        Metadata found = default;
        if (json.ValueKind != JsonValueKind.Object)
        {
            return found;
        }

        foreach (JsonProperty member in json.EnumerateObject())
        {
            if (member.Value.ValueKind is not (JsonValueKind.String or JsonValueKind.Null))
            {
                break;
            }

            if (member.NameEquals(ReferenceName))
            {
                return found with { Reference = member.Value.GetString() };
            }

            if (member.NameEquals(TypeName))
            {
                return found with { Type = member.Value.GetString(), Count = found.Count + 1 };
            }

            if (!member.NameEquals(IdName))
            {
                break;
            }

            found = found with { Id = found.Id ?? WithoutNotes(member.Value.GetString()), Count = found.Count + 1 };
        }

        return found;
    }

    private static string? WithoutNotes(string? id) => id?.StartsWith(RootId, StringComparison.Ordinal) == true ? RootId : id;
}
