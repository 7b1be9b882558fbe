using System.Reflection;
using System.Runtime.CompilerServices;
using System.Runtime.Serialization;
using System.Text.Json;
using Lattice.Client.Core.GrainData;
using Newtonsoft.Json.Serialization;
using JsonConvert = Newtonsoft.Json.JsonConvert;
using JsonProperty = Newtonsoft.Json.Serialization.JsonProperty;

namespace Lattice.Orleans.Json;

/// <summary>A class or struct, with the members that Orleans' JSON serializer writes, and all others that have <c>[Id]</c>.</summary>
internal sealed class ObjectShape : TypeShape
{
    private static readonly ConditionalWeakTable<Type, StrongBox<bool>> Families = [];

    private readonly Dictionary<string, int> _byName = new(StringComparer.Ordinal);
    private readonly Dictionary<string, int> _bySimilarName = new(StringComparer.OrdinalIgnoreCase);
    private readonly Dictionary<string, int> _byId = new(StringComparer.Ordinal);
    private readonly bool _storesAllFields;

    /// <param name="type">The type.</param>
    /// <param name="contract">Null if Orleans' JSON serializer takes the type for a collection.</param>
    /// <param name="changes">What the application has declared about it.</param>
    public ObjectShape(Type type, JsonObjectContract? contract, ClassChanges changes)
        : base(type)
    {
        (Contract, Changes) = (contract, changes);
        IsChangedByCopies = type.IsValueType || type.GetMethod("<Clone>$") is not null;
        FamilyKeeps = Families.GetOrCreateValue(StateMember.WithBaseClasses(type).FirstOrDefault(StateMember.IsOfApplication, type));
        List<StateMember> remaining = [.. StateMember.Of(type)];
        JsonProperty[] properties = [.. contract?.Properties.Where(property => property is { Ignored: false, Readable: true }) ?? []];
        List<JsonMember> members = [.. properties.Select(property => Describe(property, remaining)).OrderBy(member => member.IsView)];
        foreach (StateMember hidden in remaining.Where(member => member.HasId))
        {
            members.Add(DescribeHidden(hidden, members));
        }

        Members = [.. members];

        HasExtensionData = contract?.ExtensionDataSetter is not null;
        HasCallbacks =
            contract is not null
            && contract
                .OnSerializingCallbacks.Concat(contract.OnSerializedCallbacks)
                .Concat(contract.OnDeserializingCallbacks)
                .Concat(contract.OnDeserializedCallbacks)
                .Any();
        EncodedName = Encode(TypeNames.WithGeneration(TypeNames.Format(type), changes.Generation));

        // Orleans' JSON serializer would add the ids to the extension data.
        string ids = HasExtensionData ? "" : MemberIds.Encode(Members.Select(WrittenIdOf));
        EncodedIds = ids is "" ? null : Encode(ids);
        IndexNames();
        Constructor = FindConstructor();
        Arguments = [.. Constructor?.GetParameters().Select(FindArgument) ?? []];
        _storesAllFields = StateMember.AllFieldsOf(type).All(field => members.Exists(member => !member.IsView && member.Field == field));
        CreateDefault = Constructor is not null && Arguments is [] ? contract?.DefaultCreator : null;
        IsExact = FindIsExact();
    }

    public JsonObjectContract? Contract { get; }

    /// <summary>In the order in which they are written: views after the other visible members, hidden members last.</summary>
    public JsonMember[] Members { get; }

    public ClassChanges Changes { get; }

    /// <summary>The value of its <c>$type</c>, with the quotes.</summary>
    public byte[] EncodedName { get; }

    /// <summary>The value of its <see cref="MemberIds"/> if all members are written, with the quotes; null if it has none.</summary>
    public byte[]? EncodedIds { get; }

    /// <summary>Whether it is a record or a struct.</summary>
    public bool IsChangedByCopies { get; }

    public bool HasExtensionData { get; }

    public bool HasCallbacks { get; }

    /// <summary>
    /// Shared by the classes with one base class. It says whether any of their objects was read with <see cref="KeptMembers"/>. Until then,
    /// a writer need not look for them.
    /// </summary>
    public StrongBox<bool> FamilyKeeps { get; }

    /// <summary>Runs the <see cref="Constructor"/>; null unless that is the one without parameters.</summary>
    public Func<object>? CreateDefault { get; }

    /// <summary>The one that Orleans' JSON serializer would use; null if there is none.</summary>
    public ConstructorInfo? Constructor { get; }

    /// <summary>For each parameter of the constructor, the index of its member; -1 if it has none.</summary>
    public int[] Arguments { get; }

    /// <summary>Whether an object is certain to come back if its values do: each field is stored, and no code can change it.</summary>
    public bool IsExact { get; }

    /// <summary>Runs the methods that have an attribute such as <see cref="OnDeserializedAttribute"/>.</summary>
    public static void Notify(IList<SerializationCallback>? callbacks, object value)
    {
        for (int i = 0; i < callbacks?.Count; i++)
        {
            callbacks[i](value, default);
        }
    }

    /// <summary>Returns the index of the member with a stored name; -1 if there is none.</summary>
    public int IndexOf(string name) => _byName.GetValueOrDefault(name, -1);

    /// <inheritdoc cref="IndexOf"/>
    public int IndexOfSimilar(string name) => _bySimilarName.GetValueOrDefault(JsonMember.Simplify(name), -1);

    /// <summary>Returns the index of the member with an id; -1 if there is none.</summary>
    public int IndexOfId(string id) => _byId.GetValueOrDefault(id, -1);

    /// <summary>Whether the values define every field, so that no code of the application has to run.</summary>
    [MethodImpl(Hot.Path)]
    public bool IsDefinedBy(JsonElement[] values)
    {
        for (int i = 0; i < Members.Length; i++)
        {
            if (Members[i].Field is not null && values[i].ValueKind == JsonValueKind.Undefined)
            {
                return false;
            }
        }

        return _storesAllFields;
    }

    /// <summary>Returns the <see cref="EncodedIds"/> of an object of which some members are not written.</summary>
    public byte[] EncodeIdsWithout(List<JsonMember> skipped) => Encode(MemberIds.Encode(Members.Except(skipped).Select(WrittenIdOf)));

    private static byte[] Encode(string text) => JsonText.Encode(JsonConvert.ToString(text));

    /// <summary>Version 0.6.0 would give the value of a member that has replaced another to that one.</summary>
    private string? WrittenIdOf(JsonMember member) =>
        Changes.Replaced.Exists(change => JsonMember.AreSimilar(change.Later, member.Name)) ? null : member.Id;

    /// <summary>Orleans' own classes keep nothing in their other fields that they need.</summary>
    private bool FindIsExact()
    {
        if (!IsOfApplication)
        {
            return _storesAllFields || (!StateMember.IsOfDotNet(Type) && !Array.TrueForAll(Members, member => member.IsView));
        }

        bool hasOnlyFields = StateMember.UnstoredFieldsOf(Type) is [] && Array.TrueForAll(Members, IsStoredByField);
        bool runsCode =
            HasCallbacks || HasExtensionData || (!_storesAllFields && (Arguments.Length > 0 || Array.Exists(Members, HasSetter)));
        return hasOnlyFields && !runsCode && StateMember.Of(Type).All(IsAmongMembers);

        static bool IsStoredByField(JsonMember member) =>
            member.IsWritten is null && (member.Field is null ? !member.HasId : !member.IsView);

        static bool HasSetter(JsonMember member) => member is { Field: null, SetValue: not null };

        bool IsAmongMembers(StateMember member) => member.Field is null || Array.Exists(Members, stored => stored.Field == member.Field);
    }

    private JsonMember DescribeHidden(StateMember member, List<JsonMember> others)
    {
        string name = member.Member.Name;
        bool isTaken = others.Exists(other => other.Name.TrimStart(Metadata.HiddenMark) == name);
        int depth = StateMember.WithBaseClasses(member.Member.DeclaringType!).Count();
        return new JsonMember(Metadata.HiddenMark + (isTaken ? $"{name}@{depth}" : name))
        {
            Position = new Position(member.Type),
            GetValue = member.Getter,
            SetValue = member.Setter,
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
        return new JsonMember(property.PropertyName!)
        {
            Position = new Position(property.PropertyType!, property.Converter ?? Contract.ItemConverter, property.ItemConverter),
            GetValue = member is null ? accessors.GetValue : member.Getter,
            SetValue = member is null ? setter : member.Setter,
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
            _byName.TryAdd(Metadata.HiddenMark + member.Name, index);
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
