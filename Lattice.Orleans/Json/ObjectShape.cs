using System.Reflection;
using System.Runtime.Serialization;
using System.Text.Json;
using Newtonsoft.Json.Serialization;
using JsonProperty = Newtonsoft.Json.Serialization.JsonProperty;

namespace Lattice.Orleans.Json;

/// <summary>A class or struct, with the members that Orleans' JSON serializer writes, and all others that have <c>[Id]</c>.</summary>
internal sealed class ObjectShape : TypeShape
{
    private readonly Dictionary<string, int> _byName = new(StringComparer.Ordinal);
    private readonly Dictionary<string, int> _bySimilarName = new(StringComparer.OrdinalIgnoreCase);
    private readonly Dictionary<string, int> _byId = new(StringComparer.Ordinal);
    private readonly bool _storesAllFields;

    /// <param name="type">The type.</param>
    /// <param name="contract">Null if Orleans' JSON serializer takes the type for a collection.</param>
    public ObjectShape(Type type, JsonObjectContract? contract)
        : base(type)
    {
        Contract = contract;
        List<StateMember> remaining = [.. StateMember.Of(type)];
        JsonProperty[] properties = [.. contract?.Properties.Where(property => property is { Ignored: false, Readable: true }) ?? []];
        List<JsonMember> members = [.. properties.Select(property => Describe(property, remaining)).OrderBy(member => member.IsView)];
        foreach (StateMember hidden in remaining.Where(member => member.HasId))
        {
            members.Add(DescribeHidden(hidden, members));
        }

        Members = [.. members];

        // Orleans' JSON serializer would add the ids to the extension data.
        Ids = contract?.ExtensionDataSetter is null ? MemberIds.Encode(Members) : "";
        IndexNames();
        Constructor = FindConstructor();
        Arguments = [.. Constructor?.GetParameters().Select(FindArgument) ?? []];
        _storesAllFields = StateMember.AllFieldsOf(type).All(field => members.Exists(member => !member.IsView && member.Field == field));
        IsOpaque = !_storesAllFields && members.TrueForAll(member => member.IsView);
    }

    public JsonObjectContract? Contract { get; }

    /// <summary>In the order in which they are written: views after the other visible members, hidden members last.</summary>
    public JsonMember[] Members { get; }

    /// <summary>The <see cref="MemberIds"/> if all members are written; empty if none are stored.</summary>
    public string Ids { get; }

    /// <summary>The one that Orleans' JSON serializer would use; null if there is none.</summary>
    public ConstructorInfo? Constructor { get; }

    /// <summary>For each parameter of the constructor, the index of its member; -1 if it has none.</summary>
    public int[] Arguments { get; }

    /// <summary>Whether it has fields, but no member that could restore them.</summary>
    public bool IsOpaque { get; }

    /// <summary>Runs the methods that have an attribute such as <see cref="OnDeserializedAttribute"/>.</summary>
    public static void Notify(IList<SerializationCallback>? callbacks, object value)
    {
        for (int i = 0; i < callbacks?.Count; i++)
        {
            callbacks[i](value, default);
        }
    }

    /// <summary>Returns the stored value of each member if this very class has written all of them; otherwise null.</summary>
    public JsonElement?[]? TryMatchUnchanged(JsonElement json)
    {
        var values = new JsonElement?[Members.Length];
        int index = -Metadata.Of(json).Count;
        foreach (System.Text.Json.JsonProperty stored in json.EnumerateObject())
        {
            if (index == Members.Length)
            {
                bool hasSameIds = stored.NameEquals(MemberIds.Name) && stored.Value.ValueKind == JsonValueKind.String;
                return hasSameIds && stored.Value.ValueEquals(Ids) ? values : null;
            }

            if (index >= 0)
            {
                if (!stored.NameEquals(Members[index].Name))
                {
                    return null;
                }

                values[index] = stored.Value;
            }

            index++;
        }

        return null;
    }

    /// <summary>Returns the stored value of each member. A member is also found after it has become private, or changed its case.</summary>
    /// <param name="json">The stored object.</param>
    /// <param name="unknown">Gets the stored members that the type does not have.</param>
    public JsonElement?[] Match(JsonElement json, List<System.Text.Json.JsonProperty> unknown)
    {
        var values = new JsonElement?[Members.Length];
        foreach (System.Text.Json.JsonProperty stored in json.EnumerateObject())
        {
            string name = stored.Name;
            if (_byName.TryGetValue(name, out int index))
            {
                values[index] = stored.Value;
            }
            else if (_bySimilarName.TryGetValue(JsonMember.Simplify(name), out index))
            {
                values[index] ??= stored.Value;
            }
            else if (!Metadata.IsName(name))
            {
                unknown.Add(stored);
            }
        }

        return values;
    }

    /// <summary>Returns the stored members whose ids belong to members with other names now.</summary>
    public IEnumerable<MovedMember> FindMoved(JsonElement json) =>
        from stored in MemberIds.In(json)
        let index = _byId.GetValueOrDefault(stored.Id, -1)
        where index >= 0 && !stored.Member.NameEquals(Members[index].Name)
        let named = _byName.GetValueOrDefault(
            stored.Member.Name,
            _bySimilarName.GetValueOrDefault(JsonMember.Simplify(stored.Member.Name), -1)
        )
        where index != named
        select new MovedMember(stored.Member, index, IsNameInUse: named >= 0 && Members[named].HasId);

    /// <summary>Whether the values define every field, so that no code of the application has to run.</summary>
    public bool IsDefinedBy(JsonElement?[] values)
    {
        for (int i = 0; i < Members.Length; i++)
        {
            if (Members[i].Field is not null && values[i] is null)
            {
                return false;
            }
        }

        return _storesAllFields;
    }

    private JsonMember DescribeHidden(StateMember member, List<JsonMember> others)
    {
        string name = member.Member.Name;
        bool isTaken = others.Exists(other => other.Name.TrimStart(JsonMember.HiddenMark) == name);
        return new JsonMember
        {
            Name = JsonMember.HiddenMark + (isTaken ? $"{name}@{StateMember.WithBaseClasses(member.Member.DeclaringType!).Count()}" : name),
            Position = new Position(member.Type),
            GetValue = member.GetValue,
            SetValue = member.SetValue,
            Field = member.Field,
            HasId = true,
            Id = member.FindId(Type),
        };
    }

    private JsonMember Describe(JsonProperty property, List<StateMember> remaining)
    {
        StateMember? member = remaining.FindLast(candidate => candidate.Member.Name == property.UnderlyingName);
        if (member is not null)
        {
            remaining.Remove(member);
        }

        bool isArgument = Contract!.CreatorParameters.GetClosestMatchProperty(property.PropertyName!) is not null;
        bool isStored = property.Writable || isArgument || member is { HasId: true } or { HasSetter: true };
        IValueProvider accessors = property.ValueProvider!;
        Action<object, object?>? setter = property.Writable ? accessors.SetValue : null;
        return new JsonMember
        {
            Name = property.PropertyName!,
            Position = new Position(property.PropertyType!, property.Converter ?? Contract.ItemConverter, property.ItemConverter),
            GetValue = member is null ? accessors.GetValue : member.GetValue,
            SetValue = member is null ? setter : member.SetValue,
            Field = member?.Field,
            HasId = member is { HasId: true },
            Id = member?.FindId(Type),
            IsView = !isStored,
            IsWritten = property.ShouldSerialize ?? property.GetIsSpecified,
        };
    }

    private void IndexNames()
    {
        foreach ((int index, JsonMember member) in Members.Index().OrderBy(next => next.Item.IsView))
        {
            _byName[member.Name] = index;
            _byName.TryAdd(JsonMember.HiddenMark + member.Name, index);
            _bySimilarName.TryAdd(JsonMember.Simplify(member.Name), index);
            if (member.Id is not null)
            {
                _byId[member.Id] = index;
            }
        }
    }

    private ConstructorInfo? FindConstructor()
    {
        Type[] parameters = [.. Contract?.CreatorParameters.Select(parameter => parameter.PropertyType!) ?? []];
        bool usesDefault = Contract is { OverrideCreator: null, DefaultCreator: not null };
        return Type.GetConstructor(BindingFlags.Instance | BindingFlags.Public | BindingFlags.NonPublic, usesDefault ? [] : parameters);
    }

    private int FindArgument(ParameterInfo parameter)
    {
        string name = Contract!.CreatorParameters[parameter.Position].PropertyName!;
        return _byName.TryGetValue(name, out int index) ? index : _bySimilarName.GetValueOrDefault(JsonMember.Simplify(name), -1);
    }
}
