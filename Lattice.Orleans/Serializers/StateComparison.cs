using System.Collections;
using System.Reflection;
using System.Runtime.CompilerServices;
using System.Text.Json;
using System.Text.Json.Nodes;
using Lattice.Orleans.Json;
using Newtonsoft.Json.Linq;

namespace Lattice.Orleans.Serializers;

/// <summary>A member that a serializer does not give back.</summary>
/// <param name="Member">Its path, such as <c>Cart.Lines[].Price</c>. It has no keys or values, which may be secret.</param>
/// <param name="IsUnstored">Whether it is a field that is neither public nor has <c>[Id]</c>.</param>
internal sealed record StateDifference(string Member, bool IsUnstored = false)
{
    public static StateDifference Here { get; } = new("");

    public StateDifference Below(string step) => this with { Member = step + Member };
}

/// <summary>
/// Compares a state with the result of reading it back, without a serializer. It allows what an application does not notice: another class
/// of list, another order within a set, and copies of an object that was shared.
/// </summary>
internal sealed class StateComparison
{
    private readonly HashSet<(object, object)> _assumedEqual = new(new SameObjects());

    private StateComparison() { }

    /// <summary>Returns null if the states are equal.</summary>
    public static StateDifference? Find(object? written, object? read) =>
        new StateComparison().Compare(written, read)?.Below(written?.GetType().Name.Split('`')[0] ?? "");

    private static bool HasSerializer(Type type) => type.IsDefined(typeof(GenerateSerializerAttribute), inherit: false);

    private static bool HasOwnEquals(Type type) =>
        type.GetMethod(nameof(Equals), [typeof(object)])?.DeclaringType is var owner
        && owner != typeof(object)
        && owner != typeof(ValueType);

    private static StateDifference? Unless(bool isSame) => isSame ? null : StateDifference.Here;

    /// <summary>Returns null unless the value is compared as a whole.</summary>
    [MethodImpl(Hot.Path)]
    private static bool? IsSameValue(object written, object read) =>
        written switch
        {
            string or Enum or decimal or Guid or DateTime or TimeSpan or GrainId or StreamId or GrainReference or Type => written.Equals(
                read
            ),
            DateTimeOffset time => read is DateTimeOffset other && time.EqualsExact(other),
            byte[] bytes when read is byte[] other => bytes.AsSpan().SequenceEqual(other),
            Memory<byte> bytes => read is Memory<byte> other && bytes.Span.SequenceEqual(other.Span),
            ReadOnlyMemory<byte> bytes => read is ReadOnlyMemory<byte> other && bytes.Span.SequenceEqual(other.Span),
            JToken json => JToken.DeepEquals(json, read as JToken),
            JsonNode json => JsonNode.DeepEquals(json, read as JsonNode),
            JsonElement { ValueKind: not JsonValueKind.Undefined } json => read
                is JsonElement { ValueKind: not JsonValueKind.Undefined } other
                && JsonElement.DeepEquals(json, other),
            _ when written.GetType().IsPrimitive => written.Equals(read),
            _ => null,
        };

    private static bool IsUnordered(object collection) =>
        collection is not IList
        && (collection.GetType().Name == "ConcurrentBag`1" || collection.GetType().GetInterfaces().Any(IsSetOrDictionary));

    private static bool IsSetOrDictionary(Type type) =>
        type.Name is "ISet`1" or "IReadOnlySet`1" or "IDictionary" or "IDictionary`2" or "IReadOnlyDictionary`2";

    /// <summary>An <c>ImmutableArray</c> that was never set cannot be listed.</summary>
    private static bool IsUnset(object collection) =>
        collection is ValueType && RuntimeHelpers.Equals(collection, RuntimeHelpers.GetUninitializedObject(collection.GetType()));

    private static string? DescribeComparer(object collection)
    {
        object? comparer = Comparers.Of(collection);
        bool isSorted = collection.GetType().Name.Contains("Sorted", StringComparison.Ordinal);
        if (comparer is null || (!isSorted && ReferenceEquals(comparer, StringComparer.Ordinal)))
        {
            return null;
        }

        return $"{Comparers.NameOf(comparer)} {comparer.GetType()}";
    }

    private static object? KeyOf(object? item) =>
        item switch
        {
            DictionaryEntry pair => pair.Key,
            not null when StateMember.IsPair(item.GetType()) => StateMember.Of(item.GetType())[0].Getter(item),
            _ => item,
        };

    /// <summary>The hash codes of other objects may differ between equal copies.</summary>
    private static int HashOf(object? key) =>
        key is not null && IsSameValue(key, key) is not null && key is string or ValueType ? key.GetHashCode() : 0;

    /// <summary>The fields of a class of .NET may be caches, so only what it shows is compared.</summary>
    private static bool ShowsSame(object written, object read)
    {
        if (HasOwnEquals(written.GetType()))
        {
            return written.Equals(read);
        }

        IEnumerable<PropertyInfo> shown = GettersOf(written.GetType())
            .Where(property => property.Name is not ("Capacity" or "MaxCapacity"))
            .Where(property => property.PropertyType.IsPrimitive || property.PropertyType == typeof(string));
        return shown.All(property => Equals(property.GetValue(written), property.GetValue(read))) && written.ToString() == read.ToString();
    }

    private static IEnumerable<PropertyInfo> GettersOf(Type type) =>
        type.GetProperties(BindingFlags.Instance | BindingFlags.Public)
            .Where(property => property.CanRead && property.GetIndexParameters() is []);

    /// <summary>A computed property may keep its result in a field.</summary>
    private static void FillCaches(object owner)
    {
        foreach (PropertyInfo computed in GettersOf(owner.GetType()).Where(property => !property.CanWrite))
        {
            try
            {
                computed.GetValue(owner);
            }
            catch (Exception e) when (e is TargetInvocationException or NotSupportedException)
            {
                // It has no value in this state, so it keeps none.
            }
        }
    }

    private static bool HasSameLengths(Array grid, object read) =>
        read is Array other && other.Rank == grid.Rank && Enumerable.Range(0, grid.Rank).All(i => grid.GetLength(i) == other.GetLength(i));

    /// <summary>Returns the first difference below the values; null if there is none.</summary>
    [MethodImpl(Hot.Path)]
    private StateDifference? Compare(object? written, object? read)
    {
        if (RuntimeHelpers.Equals(written, read))
        {
            return null;
        }

        if (written is null || read is null)
        {
            return StateDifference.Here;
        }

        if (IsSameValue(written, read) is { } isSame)
        {
            return Unless(isSame);
        }

        if (!_assumedEqual.Add((written, read)))
        {
            return null;
        }

        RuntimeHelpers.EnsureSufficientExecutionStack();
        StateDifference? difference = written is IEnumerable items ? CompareCollections(items, read) : CompareObjects(written, read);
        if (difference is not null)
        {
            _assumedEqual.Remove((written, read));
        }

        return difference;
    }

    [MethodImpl(Hot.Path)]
    private StateDifference? CompareObjects(object written, object read)
    {
        Type type = written.GetType();
        if (type != read.GetType())
        {
            return StateDifference.Here;
        }

        bool hasParts = StateMember.Of(type).Length > 0 || StateMember.UnstoredFieldsOf(type).Length > 0 || HasSerializer(type);
        return hasParts ? CompareMembers(written, read) : Unless(StateMember.IsOfApplication(type) || ShowsSame(written, read));
    }

    [MethodImpl(Hot.Path)]
    private StateDifference? CompareMembers(object written, object read)
    {
        Type type = written.GetType();
        foreach (StateMember member in StateMember.Of(type))
        {
            if (Compare(member.Getter(written), member.Getter(read)) is { } below)
            {
                return below.Below($".{member.Member.Name}");
            }
        }

        // A class of a library says itself which of its fields count.
        if (CompareUnstored(written, read) is null || (!HasSerializer(type) && HasOwnEquals(type) && written.Equals(read)))
        {
            return null;
        }

        FillCaches(written);
        FillCaches(read);
        return CompareUnstored(written, read);
    }

    [MethodImpl(Hot.Path)]
    private StateDifference? CompareUnstored(object written, object read)
    {
        foreach (FieldInfo field in StateMember.UnstoredFieldsOf(written.GetType()))
        {
            if (Compare(field.GetValue(written), field.GetValue(read)) is not null)
            {
                // The compiler names the field of a property or parameter <NAME>SUFFIX.
                return new StateDifference($".{field.Name.TrimStart('<').Split('>')[0]}", IsUnstored: true);
            }
        }

        return null;
    }

    private StateDifference? CompareCollections(IEnumerable written, object read)
    {
        bool isOwnClass = !StateMember.IsOfDotNet(written.GetType()) && written is not Array && !written.GetType().Name.StartsWith('<');
        if (read is not IEnumerable items || (isOwnClass && written.GetType() != read.GetType()) || IsUnset(written) || IsUnset(read))
        {
            return StateDifference.Here;
        }

        bool isUnordered = IsUnordered(written);
        if (isUnordered != IsUnordered(read) || DescribeComparer(written) != DescribeComparer(read))
        {
            return new StateDifference(".Comparer");
        }

        List<object?> before = [.. written.Cast<object?>()];
        List<object?> after = [.. items.Cast<object?>()];
        if (before.Count != after.Count || (written is Array { Rank: > 1 } grid && !HasSameLengths(grid, read)))
        {
            return StateDifference.Here;
        }

        StateDifference? below = isUnordered ? CompareInAnyOrder(before, after) : CompareInOrder(before, after);
        return below?.Below("[]") ?? (isOwnClass && HasSerializer(written.GetType()) ? CompareMembers(written, read) : null);
    }

    private StateDifference? CompareInOrder(List<object?> written, List<object?> read) =>
        written.Zip(read, Compare).FirstOrDefault(difference => difference is not null);

    /// <summary>Most serializers keep the order, so the first candidate usually fits.</summary>
    private StateDifference? CompareInAnyOrder(List<object?> written, List<object?> read)
    {
        var candidates = read.GroupBy(item => HashOf(KeyOf(item))).ToDictionary(same => same.Key, same => new LinkedList<object?>(same));
        foreach (object? item in written)
        {
            LinkedListNode<object?>? candidate = candidates.GetValueOrDefault(HashOf(KeyOf(item)))?.First;
            StateDifference? firstDifference = null;
            while (candidate is not null && Compare(item, candidate.Value) is { } difference)
            {
                firstDifference ??= difference;
                candidate = candidate.Next;
            }

            if (candidate is null)
            {
                return firstDifference ?? StateDifference.Here;
            }

            candidate.List!.Remove(candidate);
        }

        return null;
    }

    private sealed class SameObjects : IEqualityComparer<(object, object)>
    {
        public bool Equals((object, object) x, (object, object) y) =>
            ReferenceEquals(x.Item1, y.Item1) && ReferenceEquals(x.Item2, y.Item2);

        public int GetHashCode((object, object) obj) => RuntimeHelpers.GetHashCode(obj.Item1);
    }
}
