using System.Collections;
using System.Collections.Concurrent;
using System.Runtime.CompilerServices;
using Newtonsoft.Json;
using Newtonsoft.Json.Serialization;

namespace Lattice.Orleans.Json;

/// <summary>
/// Finds the shapes of types. They follow the contracts of Orleans' JSON serializer, so that its attributes and converters apply, and it
/// can read the result.
/// </summary>
internal sealed class TypeShapes(JsonSerializerSettings settings, TypeNames names, DeclaredChanges changes)
{
    private readonly IContractResolver _contracts = JsonSerializer.Create(settings).ContractResolver;
    private readonly ConcurrentDictionary<Type, TypeShape> _shapes = new();

    public TypeNames Names => names;

    public DeclaredChanges Changes => changes;

    public TypeShape Of(Type type) => _shapes.TryGetValue(type, out TypeShape? shape) ? shape : _shapes.GetOrAdd(type, Create(type));

    /// <summary>Returns the shape of the declared type.</summary>
    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    public TypeShape At(Position position) => position.Shape ??= Of(position.Type);

    public JsonContract ContractOf(Type type) => _contracts.ResolveContract(type);

    /// <summary>Creates Orleans' JSON serializer, for the values of a <see cref="ValueShape"/>.</summary>
    public JsonSerializer CreateSerializer() => JsonSerializer.Create(settings);

    private TypeShape Create(Type type)
    {
        JsonContract contract = ContractOf(type);
        if (HasConverter(contract))
        {
            return new ValueShape(type, hasConverter: true);
        }

        return contract switch
        {
            JsonPrimitiveContract and not JsonStringContract => new ValueShape(type, hasConverter: false),
            JsonObjectContract members => new ObjectShape(type, members, changes.Of(type)),
            JsonArrayContract { CollectionItemType: { } item } list => CreateCollection(list, key: null, item),
            JsonDictionaryContract { DictionaryKeyType: { } key, DictionaryValueType: { } value } map => CreateCollection(map, key, value),
            _ => new ValueShape(type, hasConverter: true),
        };
    }

    private static bool IsPublic(Type type) => (type.IsGenericType ? type.GetGenericTypeDefinition() : type).IsVisible;

    private bool HasConverter(JsonContract contract) =>
        contract.Converter is not null
        || settings.Converters.Any(converter => converter.CanConvert(contract.UnderlyingType))
        || (contract.InternalConverter is not null && !StateMember.IsPair(contract.UnderlyingType));

    private TypeShape CreateCollection(JsonContainerContract contract, Type? key, Type value)
    {
        Type type = contract.UnderlyingType;
        var shape = new CollectionShape(contract, key, value, changes.Of(type));
        bool isOfApplication = !StateMember.IsOfDotNet(type) && !type.Name.StartsWith('<');
        if (isOfApplication && !type.IsArray)
        {
            return shape is { Members: { } members, IsFillable: false, Factory.CanCreate: false } ? members : shape;
        }

        if (type.IsInterface || type.IsArray || (IsPublic(type) && shape.Factory.CanCreate))
        {
            return shape;
        }

        // A query, or the result of a collection expression. Its class is a detail of .NET or of the compiler.
        return Of(type.BaseType!.IsAssignableTo(typeof(IEnumerable)) ? type.BaseType : CollectionFactory.PlainTypeOf(type, key, value));
    }
}
