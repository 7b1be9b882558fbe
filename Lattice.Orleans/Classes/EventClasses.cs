using System.Collections.Concurrent;
using Lattice.Orleans.Json;
using Orleans.Serialization.Configuration;

namespace Lattice.Orleans.Classes;

/// <summary>
/// Describes the classes in the events of streams. Orleans' serializer stores these by the ids of their members, so they have histories
/// of their own in the layout, with the <see cref="EventRules"/>.
/// </summary>
/// <param name="own">Names the types.</param>
/// <param name="manifest">Has the converters that let Orleans write a surrogate in place of a value.</param>
/// <param name="isClient">Whether the process is an Orleans client.</param>
internal sealed class EventClasses(OwnClasses own, TypeManifestOptions manifest, bool isClient)
{
    private const string Prefix = "events/";

    // A generic class can name ever longer types.
    private const int MaxTypesOfSurrogate = 100;

    private readonly ConcurrentDictionary<Type, OwnClass?> _described = new();
    private readonly ConcurrentDictionary<Type, (OwnClass[] Classes, EventParts Parts)> _contents = new();

    /// <summary>Returns the class that a name in the layout stands for; null unless it is one of events that this process has.</summary>
    public OwnClass? Resolve(string name) =>
        name.StartsWith(Prefix, StringComparison.Ordinal) && own.Shapes.Names.Resolve(name[Prefix.Length..]) is { } type ? Of(type) : null;

    /// <summary>Returns the application's classes and enums that some values contain.</summary>
    public IReadOnlyCollection<OwnClass> FindIn(IEnumerable<object?> values)
    {
        HashSet<OwnClass> found = new(ReferenceEqualityComparer.Instance);
        HashSet<object> seen = new(ReferenceEqualityComparer.Instance);
        var waiting = new Stack<object?>(values);
        while (waiting.TryPop(out object? value))
        {
            if (value is null)
            {
                continue;
            }

            (OwnClass[] classes, EventParts parts) = _contents.GetOrAdd(value.GetType(), static (type, self) => self.Examine(type), this);
            found.UnionWith(classes);
            if (parts.Exist && seen.Add(value))
            {
                parts.AddTo(waiting, value);
            }
        }

        return found;
    }

    /// <summary>
    /// Each level of a class has a section of its own in an event, and a record has two. So another base class changes all ids. An id that
    /// Orleans generates is a hash of the name and the type.
    /// </summary>
    private string IdOf(StateMember member, Type owner)
    {
        Type level = member.Member.DeclaringType!;
        string id = member.FindId(owner) ?? $"{member.Member.Name}:{own.NameOf(member.Type)}";
        int levels = StateMember.WithBaseClasses(owner).Count(next => !StateMember.IsOfDotNet(next));
        return (levels > 1 && level == owner ? $"{id}@0/{levels}" : id) + (StateMember.SendsParameters(level) ? "r" : "");
    }

    private (OwnClass[], EventParts) Examine(Type type) =>
        ([.. TypesOfSurrogate(type).Prepend(type).Select(Of).OfType<OwnClass>()], new EventParts(type));

    /// <summary>No value of a surrogate is at hand, so this follows the declared types of its members.</summary>
    private List<Type> TypesOfSurrogate(Type type)
    {
        List<Type> found =
        [
            .. from converter in manifest.Converters.SelectMany(converter => converter.GetInterfaces())
            where converter.IsGenericType && converter.GetGenericTypeDefinition() == typeof(IConverter<,>)
            where converter.GenericTypeArguments[0] == type
            select converter.GenericTypeArguments[1],
        ];
        for (int i = 0; i < found.Count && found.Count < MaxTypesOfSurrogate; i++)
        {
            IEnumerable<Type> members = StateMember.SentIn(found[i]).Select(member => member.Type);
            found.AddRange([
                .. members.Concat(found[i].GenericTypeArguments).Append(found[i].GetElementType()).OfType<Type>().Except(found),
            ]);
        }

        return found;
    }

    private OwnClass? Of(Type type) => _described.GetOrAdd(type, static (type, self) => self.Describe(type), this);

    private OwnClass? Describe(Type type)
    {
        if (!StateMember.IsOfApplication(type) || type.Name.StartsWith('<') || own.Shapes.Names.TryAliasOf(type) is null)
        {
            return null;
        }

        RecordedMember[] members = OwnClasses.InOrder(
            type.IsEnum
                ? OwnClasses.MembersOfEnum(type).Select(member => member with { Type = TypeOf(Enum.GetUnderlyingType(type)) })
                : StateMember.SentIn(type).Select(member => new RecordedMember(member.Member.Name, IdOf(member, type), TypeOf(member.Type)))
        );
        var version = new ClassVersion(Conversions: [], members) { IsOfClient = isClient };
        var changes = new ClassChanges();
        changes.Renamed.AddRange(own.Shapes.Changes.Of(type).Renamed);
        return members is []
            ? null
            : new OwnClass(Prefix + own.NameOf(type), Shape: null, version, changes, new Dictionary<string, Position>()) { Event = type };
    }

    private StoredType TypeOf(Type declared) =>
        Nullable.GetUnderlyingType(declared) is { } value
            ? new(TypeKind.Value, own.NameOf(value), IsNullable: true)
            : new(TypeKind.Value, own.NameOf(declared));
}
