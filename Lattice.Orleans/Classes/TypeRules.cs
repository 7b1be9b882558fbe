using Lattice.Orleans.Json;

namespace Lattice.Orleans.Classes;

/// <summary>Decides whether a type can take every value that was stored as another one.</summary>
/// <param name="own">The classes of this silo.</param>
/// <param name="continues">
/// Gets the name of a class that this silo lacks, and the class in its place. Returns whether that is the same class with another name.
/// </param>
internal sealed class TypeRules(OwnClasses own, Func<string, OwnClass, bool> continues)
{
    // The least and the greatest integer up to which each type has all integers.
    private static readonly Dictionary<string, (decimal Min, decimal Max)> Integers = new(StringComparer.Ordinal)
    {
        [$"{typeof(sbyte)}"] = (sbyte.MinValue, sbyte.MaxValue),
        [$"{typeof(byte)}"] = (byte.MinValue, byte.MaxValue),
        [$"{typeof(short)}"] = (short.MinValue, short.MaxValue),
        [$"{typeof(ushort)}"] = (ushort.MinValue, ushort.MaxValue),
        [$"{typeof(int)}"] = (int.MinValue, int.MaxValue),
        [$"{typeof(uint)}"] = (uint.MinValue, uint.MaxValue),
        [$"{typeof(long)}"] = (long.MinValue, long.MaxValue),
        [$"{typeof(ulong)}"] = (ulong.MinValue, ulong.MaxValue),
    };

    private static readonly Dictionary<Type, decimal> GreatestExactInteger = new()
    {
        [typeof(float)] = 1 << 24,
        [typeof(double)] = 1L << 53,
        [typeof(decimal)] = decimal.MaxValue,
    };

    private static readonly string[] ReadableAsText =
    [
        .. Integers.Keys,
        $"{typeof(decimal)}",
        $"{typeof(char)}",
        $"{typeof(Guid)}",
        $"{typeof(Uri)}",
    ];

    /// <summary>A stored reference to a grain names its interface.</summary>
    public static bool IsGrain(Position position) => position.Type.IsAssignableTo(typeof(IAddressable));

    public bool Takes(StoredType former, Position position)
    {
        StoredType now = own.TypeAt(position);
        if (former == now || (position.Type == typeof(object) && former.Kind == TypeKind.Class) || IsReadByApplication(position))
        {
            return true;
        }

        if (
            own.Of(position.Type)?.Changes.OfWhole(generation: 0) is { } whole
            && whole.Former != position.Type
            && former.Kind != TypeKind.Class
        )
        {
            return Takes(former, new Position(whole.Former));
        }

        if (former.IsNullable && position.IsStruct)
        {
            return false;
        }

        if (IsGrain(position))
        {
            return former.Name is { } name && own.Shapes.Names.Resolve(name)?.IsAssignableTo(position.Type) == true;
        }

        return (former.Kind, now.Kind) switch
        {
            (TypeKind.Value, TypeKind.Value) => former.Name == now.Name || TakesValue(former.Name!, position.Type),
            (TypeKind.Value, TypeKind.Enum) => TakesValue(former.Name!, Enum.GetUnderlyingType(position.Type)),
            (TypeKind.Enum, TypeKind.Value) => former.Name == now.Name
                || (position.Type != typeof(string) && TakesValue($"{typeof(int)}", position.Type)),
            (TypeKind.Enum, TypeKind.Enum) or (TypeKind.Class, TypeKind.Class) => former.Name == now.Name
                || TakesClass(former.Name!, position.Type),
            (TypeKind.List or TypeKind.Set, TypeKind.List) or (TypeKind.Set, TypeKind.Set) => TakesItems(former, position),
            (TypeKind.Dictionary, TypeKind.Dictionary) => TakesItems(former, position),
            _ => false,
        };
    }

    private static bool TakesValue(string former, Type now)
    {
        if (now == typeof(string))
        {
            return ReadableAsText.Contains(former);
        }

        if (!Integers.TryGetValue(former, out (decimal Min, decimal Max) stored))
        {
            return former == $"{typeof(float)}" && now == typeof(double);
        }

        return Integers.TryGetValue($"{now}", out (decimal Min, decimal Max) range)
            ? range.Min <= stored.Min && stored.Max <= range.Max
            : stored.Max <= GreatestExactInteger.GetValueOrDefault(now);
    }

    /// <summary>A converter of the application may read former values too. If it cannot, the read fails.</summary>
    private bool IsReadByApplication(Position position) =>
        position.Converter is not null
        || (own.Shapes.At(position) is ValueShape { HasConverter: true, IsOfApplication: true } && !IsGrain(position));

    private bool TakesItems(StoredType former, Position position)
    {
        var collection = (CollectionShape)own.Shapes.At(position);
        return Takes(former.Item!, collection.ItemsAt(position)) && (former.Key is null || Takes(former.Key, collection.Keys!.Position));
    }

    private bool TakesClass(string former, Type now)
    {
        OwnClass? present = own.Of(now);
        if (own.Shapes.Names.Resolve(former) is { } existing)
        {
            return existing.IsAssignableTo(now) || present?.Changes.Conversions.Exists(step => step.Former == existing) == true;
        }

        // Each object of an abstract class names its own class.
        return present is null ? now.IsAbstract : continues(former, present);
    }
}
