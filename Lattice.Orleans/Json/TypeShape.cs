using System.Net;
using System.Runtime.CompilerServices;
using Newtonsoft.Json;

namespace Lattice.Orleans.Json;

/// <summary>How the values of one type are stored.</summary>
internal abstract class TypeShape(Type type)
{
    private readonly object? _default = type.IsValueType ? RuntimeHelpers.GetUninitializedObject(type) : null;

    public Type Type { get; } = type;

    /// <summary>Whether a new version of the application may change it.</summary>
    public bool IsOfApplication { get; } = StateMember.IsOfApplication(type);

    /// <summary>The member <c>$type</c>, once a writer has needed it.</summary>
    public byte[]? TypeMember { get; set; }

    /// <summary>Compares the bits of a struct, because its <c>Equals</c> may ignore a field.</summary>
    public bool IsDefault(object value) => RuntimeHelpers.Equals(value, _default);
}

/// <summary>A value that Orleans' JSON serializer writes as a whole: a number, a text, or anything that has a converter.</summary>
/// <param name="type">The type.</param>
/// <param name="hasConverter">Whether a converter or other code decides on its JSON.</param>
internal sealed class ValueShape(Type type, bool hasConverter) : TypeShape(type)
{
    private static readonly Type[] WithExactConverter =
    [
        typeof(DateOnly),
        typeof(TimeOnly),
        typeof(Version),
        typeof(IPAddress),
        typeof(GrainId),
        typeof(SiloAddress),
        typeof(IAddressable),
    ];

    public bool HasConverter { get; } = hasConverter;

    public ScalarKind Kind { get; } = hasConverter ? ScalarKind.Other : Scalars.KindOf(type);

    /// <summary>Whether every value is certain to come back.</summary>
    public bool IsExact { get; } = !hasConverter || type.IsEnum || Array.Exists(WithExactConverter, type.IsAssignableTo);
}

/// <summary>The place of a value in a state: the root, a member, or an item of a collection.</summary>
/// <param name="declared">The declared type.</param>
/// <param name="converter">The converter that an attribute names for this place.</param>
/// <param name="itemConverter">The converter that an attribute names for the items of the value.</param>
internal sealed class Position(Type declared, JsonConverter? converter = null, JsonConverter? itemConverter = null)
{
    public Type Declared { get; } = declared;

    public JsonConverter? Converter { get; } = converter;

    public JsonConverter? ItemConverter { get; } = itemConverter;

    /// <summary>The declared type of a value that is not null.</summary>
    public Type Type { get; } = Nullable.GetUnderlyingType(declared) ?? declared;

    /// <summary>Whether its value is never null.</summary>
    public bool IsStruct { get; } = declared.IsValueType && Nullable.GetUnderlyingType(declared) is null;

    /// <summary>Set by <see cref="TypeShapes.At"/>. A class may contain itself, so the shape cannot be known at first.</summary>
    public TypeShape? Shape { get; set; }
}
