using System.Collections.Concurrent;
using System.Globalization;
using System.Numerics;
using System.Reflection;
using System.Runtime.CompilerServices;
using Lattice.Orleans.Json;
using Orleans.Serialization.Configuration;

namespace Lattice.Orleans.Classes;

/// <summary>A class or enum as this silo has it.</summary>
/// <param name="Name">Its name in the layout.</param>
/// <param name="Shape">Null for a class in events, and for the states of one kind, which count as a class with one member.</param>
/// <param name="Version">Its members, without their initial values.</param>
/// <param name="Changes">What the application has declared about it.</param>
/// <param name="Positions">The stored members, by their names.</param>
internal sealed record OwnClass(
    string Name,
    TypeShape? Shape,
    ClassVersion Version,
    ClassChanges Changes,
    IReadOnlyDictionary<string, Position> Positions
)
{
    /// <summary>Set if this describes the class as it is in the events of streams.</summary>
    public Type? Event { get; init; }

    public override string ToString() => (Shape?.Type ?? Event)?.ToString() ?? Name;
}

/// <summary>Describes the classes of this silo, and finds those that a state can contain.</summary>
internal sealed class OwnClasses(TypeShapes shapes, TypeManifestOptions manifest, bool isClient)
{
    public const string RootMember = "State";

    // A generic class can name ever longer types.
    private const int MaxNesting = 8;

    private readonly ConcurrentDictionary<Type, OwnClass?> _described = new();
    private readonly ConcurrentDictionary<Assembly, Type[]> _serializable = new();

    public TypeShapes Shapes => shapes;

    public EventClasses Events => LazyInitializer.EnsureInitialized(ref field, () => new EventClasses(this, manifest, isClient));

    /// <summary>Returns null for a type without members of the application, and for one that cannot be stored.</summary>
    public OwnClass? Of(Type type) => _described.GetOrAdd(type, TryDescribe);

    public OwnClass OfRoot(string name, Type state)
    {
        var position = new Position(state);
        var version = new ClassVersion(Conversions: [], [new RecordedMember(RootMember, Id: null, TypeAt(position))]);
        return new OwnClass(name, Shape: null, version, new ClassChanges(), new Dictionary<string, Position> { [RootMember] = position });
    }

    /// <summary>Returns the classes that values of some types can contain. Each comes after the class that has led to it.</summary>
    public List<OwnClass> Within(IEnumerable<Type> roots)
    {
        List<Type> found = [.. roots.Distinct()];
        HashSet<Type> seen = [.. found];
        HashSet<Assembly> assemblies = [.. found.Where(StateMember.IsOfApplication).Select(type => type.Assembly)];
        for (int i = 0; i < found.Count; i++)
        {
            found.AddRange(TypesIn(found[i], assemblies).Where(inner => NestingOf(inner) <= MaxNesting && seen.Add(inner)));
        }

        return [.. found.Select(Of).OfType<OwnClass>()];
    }

    /// <summary>Returns the classes that can stand below the top of such values.</summary>
    public List<OwnClass> Below(Type[] roots) =>
        Within([
            .. roots.Where(root => TryShapeOf(root) is CollectionShape),
            .. Within(roots).SelectMany(own => own.Positions.Values).Select(position => position.Type),
        ]);

    public StoredType TypeAt(Position position) => TypeAt(position, depth: 0);

    /// <summary>A name without the assembly, because two versions of a program may differ in that.</summary>
    public string NameOf(Type type) => TypeNames.WithoutAssemblies(shapes.Names.TryAliasOf(type) ?? type.ToString());

    public static RecordedMember[] InOrder(IEnumerable<RecordedMember> members) =>
        [.. members.OrderBy(member => member.Name, StringComparer.Ordinal)];

    /// <summary>A combination of flags gets another number with each new flag.</summary>
    public static IEnumerable<RecordedMember> MembersOfEnum(Type type) =>
        from field in type.GetFields(BindingFlags.Public | BindingFlags.Static)
        let number = new BigInteger(Convert.ToDecimal(field.GetRawConstantValue(), CultureInfo.InvariantCulture))
        where number.IsPowerOfTwo || !type.IsDefined(typeof(FlagsAttribute))
        select new RecordedMember(field.Name, number.ToString(CultureInfo.InvariantCulture), Type: null);

    private static int NestingOf(Type type) =>
        type.HasElementType ? 1 + NestingOf(type.GetElementType()!) : 1 + type.GenericTypeArguments.Select(NestingOf).Append(0).Max();

    private static ObjectShape? MembersOf(TypeShape? shape) => shape as ObjectShape ?? (shape as CollectionShape)?.Members;

    private StoredType TypeAt(Position position, int depth)
    {
        bool isNullable = position.Declared != position.Type;
        return TryShapeOf(position.Type) switch
        {
            _ when position.Converter is not null => new(TypeKind.Value, NameOfValue(), isNullable),
            CollectionShape collection when depth < MaxNesting => new StoredType(
                collection.Keys is not null ? TypeKind.Dictionary
                    : collection.IsSet ? TypeKind.Set
                    : TypeKind.List,
                Name: null,
                Key: collection.Keys is { } keys ? TypeAt(keys.Position, depth + 1) : null,
                Item: TypeAt(collection.ItemsAt(position), depth + 1)
            ),
            ObjectShape => new(TypeKind.Class, NameOf(position.Type), isNullable),
            ValueShape { HasConverter: false, Type.IsEnum: true } => new(TypeKind.Enum, NameOfValue(), isNullable),
            _ => new(TypeKind.Value, NameOfValue(), isNullable),
        };

        string NameOfValue() => StateMember.IsOfApplication(position.Type) ? NameOf(position.Type) : position.Type.ToString();
    }

    private OwnClass? TryDescribe(Type type)
    {
        TypeShape? shape = TryShapeOf(type);
        if (shape is not { IsOfApplication: true } || type.IsAbstract)
        {
            return null;
        }

        if (shape is ValueShape { HasConverter: false, Type.IsEnum: true })
        {
            var numbers = new ClassVersion(Conversions: [], InOrder(MembersOfEnum(type)));
            return new OwnClass(NameOf(type), shape, numbers, shapes.Changes.Of(type), new Dictionary<string, Position>());
        }

        return MembersOf(shape) is { } members && shapes.Names.TryAliasOf(type) is not null ? Describe(members) : null;
    }

    private OwnClass Describe(ObjectShape shape)
    {
        IEnumerable<RecordedMember> members = shape.Members.Select(member => new RecordedMember(
            JsonMember.Declared(member.Name),
            member.Id,
            member.IsComputed ? null : TypeAt(member.Position),
            member.IsComputed
        )
        {
            Elements = member.Field?.GetCustomAttribute<TupleElementNamesAttribute>() is { } tuple
                ? string.Join(", ", tuple.TransformNames)
                : null,
        });
        return new OwnClass(
            NameOf(shape.Type),
            shape,
            new ClassVersion([.. shape.Changes.Conversions.Select(step => step.Member ?? "")], InOrder(members)),
            shape.Changes,
            shape
                .Members.Where(member => !member.IsComputed)
                .ToDictionary(member => JsonMember.Declared(member.Name), member => member.Position)
        );
    }

    private IEnumerable<Type> TypesIn(Type type, HashSet<Assembly> assemblies)
    {
        TypeShape? shape = TryShapeOf(Nullable.GetUnderlyingType(type) ?? type);
        IEnumerable<Position> positions = (MembersOf(shape)?.Members ?? [])
            .Where(member => !member.IsComputed)
            .Select(member => member.Position);
        if (shape is CollectionShape collection)
        {
            positions = [.. positions, collection.Items, collection.Keys?.Position ?? collection.Items];
        }

        IEnumerable<Type> derived = shape is ObjectShape { IsOfApplication: true, Type.IsSealed: false }
            ? assemblies.Append(type.Assembly).SelectMany(SerializableIn).Where(other => other.IsAssignableTo(type))
            : [];
        return [.. positions.Where(position => position.Converter is null).Select(position => position.Type), .. derived];
    }

    private Type[] SerializableIn(Assembly assembly) =>
        _serializable.GetOrAdd(assembly, static assembly =>
            Array.FindAll(assembly.GetTypes(), type =>
                !type.ContainsGenericParameters && type.IsDefined(typeof(GenerateSerializerAttribute), inherit: false)
            )
        );

    /// <summary>A class that cannot be stored must not keep the silo from starting. Its first write says what is wrong with it.</summary>
    private TypeShape? TryShapeOf(Type type)
    {
        try
        {
            return shapes.Of(type);
        }
        catch (Exception e) when (e is not OutOfMemoryException)
        {
            return null;
        }
    }
}
