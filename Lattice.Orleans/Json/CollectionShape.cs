using System.Collections;
using Newtonsoft.Json.Serialization;

namespace Lattice.Orleans.Json;

/// <summary>An array, list, set or dictionary.</summary>
internal sealed class CollectionShape : TypeShape
{
    /// <param name="contract">Describes the type.</param>
    /// <param name="key">Type of the keys; null unless it is a dictionary.</param>
    /// <param name="value">Type of the items, or of a dictionary's values.</param>
    /// <param name="changes">The changes of its members.</param>
    public CollectionShape(JsonContainerContract contract, Type? key, Type value, ClassChanges changes)
        : base(contract.UnderlyingType)
    {
        Contract = contract;
        Items = new Position(value, contract.ItemConverter);
        Keys = key is null ? null : new DictionaryKeys(key);
        Factory = new CollectionFactory(Type, key, value);
        IsFillable = Factory.IsFillable;
        bool isCreatedFromItems =
            contract is JsonArrayContract { HasParameterizedCreator: true } or JsonDictionaryContract { HasParameterizedCreator: true };
        HasId = IsFillable && contract.DefaultCreator is not null && !isCreatedFromItems;
        IsExact = Factory.CanCreate && Keys is not { HasOwnConversion: true } && (Type.IsArray || StateMember.IsOfDotNet(Type));
        if (Array.Exists(StateMember.Of(Type), member => member.HasId))
        {
            Members = new ObjectShape(Type, contract: null, changes);
            HasItemsInMembers = !StateMember
                .WithBaseClasses(Type)
                .Any(owner => StateMember.IsOfDotNet(owner) && owner.IsAssignableTo(typeof(IEnumerable)));
        }
    }

    public JsonContainerContract Contract { get; }

    /// <summary>The position of the items or values, unless an attribute of the member names a converter.</summary>
    public Position Items { get; }

    public bool IsSet => Type.GetInterfaces().Append(Type).Any(type => type.Name is "ISet`1" or "IReadOnlySet`1" or "IImmutableSet`1");

    /// <summary>Null unless it is a dictionary.</summary>
    public DictionaryKeys? Keys { get; }

    public CollectionFactory Factory { get; }

    /// <summary>Whether it is certain to come back if its items do.</summary>
    public bool IsExact { get; }

    /// <summary>Whether items can be added to an existing one.</summary>
    public bool IsFillable { get; }

    /// <summary>Whether it is stored with <c>$id</c>. Orleans' JSON serializer refuses that if it has to read the items first.</summary>
    public bool HasId { get; }

    /// <summary>The members with <c>[Id]</c> of the application's own collection; null if it has none.</summary>
    public ObjectShape? Members { get; }

    /// <summary>Whether the members have the items, because the class derives from no collection of .NET.</summary>
    public bool HasItemsInMembers { get; }

    /// <summary>Returns the position of the items, or of a dictionary's values.</summary>
    public Position ItemsAt(Position position) => position.ItemConverter is { } converter ? new Position(Items.Declared, converter) : Items;
}
