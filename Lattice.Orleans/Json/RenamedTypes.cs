using System.Text.Json.Nodes;
using Lattice.Client.Core.GrainData;
using Newtonsoft.Json.Serialization;

namespace Lattice.Orleans.Json;

/// <summary>Replaces the names of renamed classes in the JSON of Orleans' serializer, which has no aliases.</summary>
internal sealed class RenamedTypes(TypeShapes shapes)
{
    private bool _hasReplaced;

    /// <summary>Returns null if no name is outdated.</summary>
    /// <exception cref="Newtonsoft.Json.JsonSerializationException">A name cannot be replaced with certainty.</exception>
    public BinaryData? TryUpdate(BinaryData stored, Type declared)
    {
        var root = JsonNode.Parse(stored.ToMemory().Span);
        Update(root, declared);
        return _hasReplaced ? new BinaryData(root!.ToJsonString()) : null;
    }

    private void Update(JsonNode? node, Type declared)
    {
        Type type = Nullable.GetUnderlyingType(declared) ?? declared;
        if (node is not JsonObject json || shapes.Of(type) is ValueShape)
        {
            return;
        }

        if (json[Metadata.TypeName]?.GetValue<string>() is { } name)
        {
            type = shapes.Names.Resolve(name) ?? DeclaredTypeFor(name, json, type);
            _hasReplaced |= name != TypeNames.Format(type);
            json[Metadata.TypeName] = TypeNames.Format(type);
        }

        foreach ((JsonNode? inner, Type? innerType) in ContentOf(json, shapes.ContractOf(type)))
        {
            Update(inner, innerType ?? typeof(object));
        }
    }

    private static IEnumerable<(JsonNode? Node, Type? Declared)> ContentOf(JsonObject json, JsonContract contract) =>
        contract switch
        {
            JsonArrayContract list when json[Metadata.ItemsName] is JsonArray items => items.Select(item =>
                (item, list.CollectionItemType)
            ),
            JsonDictionaryContract map => json.Select(pair => (pair.Value, map.DictionaryValueType)),
            JsonObjectContract owner => from pair in json
            let member = owner.Properties.GetClosestMatchProperty(pair.Key)
            where member is { Ignored: false }
            select (pair.Value, member.PropertyType),
            _ => [],
        };

    /// <summary>The name may also be that of a derived class that this silo lacks. Reading its base class would lose its members.</summary>
    private Type DeclaredTypeFor(string name, JsonObject json, Type declared)
    {
        JsonContract contract = shapes.ContractOf(declared);
        Type created = contract.CreatedType;
        if (contract is not JsonObjectContract owner)
        {
            bool isSameCollection = created.IsArray || name.StartsWith($"{created.Namespace}.{created.Name}", StringComparison.Ordinal);
            return isSameCollection ? created : throw TypeNames.Unknown(name);
        }

        string[] stored = [.. json.Select(pair => pair.Key).Where(member => !Metadata.IsName(member))];
        int known = stored.Count(member => owner.Properties.GetClosestMatchProperty(member) is not null);
        bool fits = created.IsSealed ? known > 0 || stored.Length == 0 : known > 0 && known == stored.Length && HasNoDerivedClass(created);
        return fits ? created : throw TypeNames.Unknown(name);
    }

    private static bool HasNoDerivedClass(Type type) =>
        !type.IsAbstract && !type.Assembly.GetTypes().Any(other => other.IsSubclassOf(type));
}
