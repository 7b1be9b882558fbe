using System.Collections;
using System.Collections.Concurrent;
using System.Runtime.CompilerServices;
using Lattice.Orleans.Json;

namespace Lattice.Orleans.Classes;

/// <summary>
/// Describes the classes in the events of streams. Orleans' serializer stores these by the ids of their members, so they have histories
/// of their own in the layout, with the <see cref="EventRules"/>.
/// </summary>
internal sealed class EventClasses(OwnClasses own)
{
    private const string Prefix = "events/";

    private readonly ConcurrentDictionary<Type, Contents> _contents = new();

    /// <summary>Returns the class that a name in the layout stands for; null unless it is one of events that this process has.</summary>
    public OwnClass? Resolve(string name) =>
        name.StartsWith(Prefix, StringComparison.Ordinal) && own.Shapes.Names.Resolve(name[Prefix.Length..]) is { } type
            ? ContentsOf(type).Class
            : null;

    /// <summary>Returns the application's classes and enums that some events contain.</summary>
    public IReadOnlyCollection<OwnClass> FindIn(IEnumerable<object?> events)
    {
        HashSet<OwnClass> found = new(ReferenceEqualityComparer.Instance);
        HashSet<object> seen = new(ReferenceEqualityComparer.Instance);
        var waiting = new Stack<object?>(events);
        while (waiting.TryPop(out object? value))
        {
            if (value is null)
            {
                continue;
            }

            Contents contents = ContentsOf(value.GetType());
            if (contents.Class is not null)
            {
                found.Add(contents.Class);
            }

            if (contents.HasParts && seen.Add(value))
            {
                contents.AddPartsOf(value, waiting);
            }
        }

        return found;
    }

    private static bool MayContainClasses(Type declared) =>
        declared.HasElementType
            ? MayContainClasses(declared.GetElementType()!)
            : !StateMember.IsOfDotNet(declared)
                || (declared.IsGenericType ? declared.GenericTypeArguments.Any(MayContainClasses) : !declared.IsSealed);

    private static bool IsCollectionOfDotNet(Type type) =>
        (type.IsArray || (type.IsGenericType && StateMember.IsOfDotNet(type))) && type.IsAssignableTo(typeof(IEnumerable));

    /// <summary>Each level of a class has its own section in a record. So another base class changes the ids of all members.</summary>
    private static string IdOf(StateMember member, Type owner)
    {
        string id = member.FindId(owner) ?? member.Member.Name;
        int levels = StateMember.WithBaseClasses(owner).Count(level => !StateMember.IsOfDotNet(level));
        return levels > 1 && member.Member.DeclaringType == owner ? $"{id}@0/{levels}" : id;
    }

    private Contents ContentsOf(Type type) => _contents.GetOrAdd(type, static (type, self) => self.Examine(type), this);

    private Contents Examine(Type type)
    {
        bool isOfApplication = StateMember.IsOfApplication(type);
        StateMember[] members = type.IsEnum ? [] : Array.FindAll(StateMember.Of(type), member => member.HasId || !isOfApplication);
        bool isDescribed = isOfApplication && (type.IsEnum || members is not []) && own.Shapes.Names.TryAliasOf(type) is not null;
        return new Contents(
            isDescribed ? Describe(type, members) : null,
            isOfApplication || StateMember.IsOfDotNet(type) ? Array.FindAll(members, member => MayContainClasses(member.Type)) : [],
            HasItems: StateMember.WithBaseClasses(type).Any(level => IsCollectionOfDotNet(level) && MayContainClasses(level)),
            Default: type.IsValueType ? RuntimeHelpers.GetUninitializedObject(type) : null
        );
    }

    private OwnClass Describe(Type type, StateMember[] members)
    {
        IEnumerable<RecordedMember> recorded = type.IsEnum
            ? OwnClasses.MembersOfEnum(type)
            : members.Select(member => new RecordedMember(member.Member.Name, IdOf(member, type), TypeOf(member.Type)));
        var version = new ClassVersion(Conversions: [], OwnClasses.InOrder(recorded));
        var changes = new ClassChanges();
        changes.Renamed.AddRange(own.Shapes.Changes.Of(type).Renamed);
        return new OwnClass(Prefix + own.NameOf(type), Shape: null, version, changes, new Dictionary<string, Position>()) { Event = type };
    }

    private StoredType TypeOf(Type declared) =>
        Nullable.GetUnderlyingType(declared) is { } value
            ? new(TypeKind.Value, own.NameOf(value), IsNullable: true)
            : new(TypeKind.Value, own.NameOf(declared));

    /// <param name="Class">Null for a type that has no history.</param>
    /// <param name="Members">Those that may lead to further classes.</param>
    /// <param name="HasItems">Whether it is a collection whose items may.</param>
    /// <param name="Default">The default value of a struct. As a collection, it cannot be enumerated.</param>
    private sealed record Contents(OwnClass? Class, StateMember[] Members, bool HasItems, object? Default)
    {
        public bool HasParts => HasItems || Members is not [];

        public void AddPartsOf(object value, Stack<object?> parts)
        {
            foreach (StateMember member in Members)
            {
                parts.Push(member.Getter(value));
            }

            if (HasItems && !RuntimeHelpers.Equals(value, Default))
            {
                foreach (object? item in (IEnumerable)value)
                {
                    parts.Push(item);
                }
            }
        }
    }
}
