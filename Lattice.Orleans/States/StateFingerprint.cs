using System.Collections;
using System.Collections.Concurrent;
using System.Globalization;
using System.Reflection;
using System.Runtime.CompilerServices;
using System.Runtime.InteropServices;
using System.Security.Cryptography;

namespace Lattice.Orleans.States;

/// <summary>
/// A hash of everything in a state: types, fields of any visibility, and which objects are shared. It uses no serializer, so it shows
/// what a serializer has lost. Equal states may have different fingerprints, which only costs a snapshot.
/// </summary>
internal sealed class StateFingerprint
{
    private const BindingFlags OwnFields = BindingFlags.Instance | BindingFlags.Public | BindingFlags.NonPublic | BindingFlags.DeclaredOnly;

    private static readonly string[] ComparerProperties = ["Comparer", "KeyComparer", "ValueComparer"];
    private static readonly ConcurrentDictionary<Type, Layout> Layouts = new();

    private readonly Dictionary<object, int> _seen = new(ReferenceEqualityComparer.Instance);

    // A queue instead of recursion, because a long chain of objects would overflow the stack.
    private readonly Queue<object?> _waiting = new();
    private readonly IncrementalHash _hash;

    private StateFingerprint(IncrementalHash hash) => _hash = hash;

    /// <exception cref="NotSupportedException">The state contains something that cannot be compared, such as a delegate.</exception>
    public static string Of(object? state)
    {
        using var hash = IncrementalHash.CreateHash(HashAlgorithmName.SHA256);
        var fingerprint = new StateFingerprint(hash);
        fingerprint._waiting.Enqueue(state);
        while (fingerprint._waiting.TryDequeue(out object? next))
        {
            fingerprint.Visit(next);
        }

        return Convert.ToHexStringLower(hash.GetHashAndReset());
    }

    /// <summary>Returns null unless a text says all about the value. The fields of some of these are caches or services.</summary>
    private static string? TextOf(object value) =>
        value switch
        {
            string text => text,
            byte[] bytes => Convert.ToBase64String(bytes),
            Uri address => address.OriginalString,
            Type type => type.ToString(),
            GrainReference grain => grain.GrainId.ToString(),
            _ when value.GetType().IsPrimitive => Convert.ToString(value, CultureInfo.InvariantCulture),
            _ => null,
        };

    /// <summary>Whether a change through one reference to the value would be seen through another.</summary>
    private static bool HasIdentity(object value) =>
        value is not (ValueType or string or Uri or Type or GrainReference or Array { Length: 0 })
        && value.GetType().Namespace != "System.Collections.Immutable";

    private static Layout LayoutOf(Type type)
    {
        if (type.IsAssignableTo(typeof(Delegate)) || type == typeof(Pointer) || type.IsDefined(typeof(InlineArrayAttribute)))
        {
            throw new NotSupportedException($"The state contains a {type}, which cannot be compared.");
        }

        List<FieldInfo> fields = [];
        for (Type? declaring = type; declaring is not null; declaring = declaring.BaseType)
        {
            if (IsCollectionOfDotNet(declaring))
            {
                return new Layout(fields, [.. ComparerProperties.Select(declaring.GetProperty).OfType<PropertyInfo>()], IsCollection: true);
            }

            fields.AddRange(declaring.GetFields(OwnFields).OrderBy(field => field.Name, StringComparer.Ordinal));
        }

        return new Layout(fields, Comparers: [], IsCollection: false);
    }

    // Their fields include capacities and counts of changes. Their items and comparers are what matters.
    private static bool IsCollectionOfDotNet(Type type) =>
        type.IsArray
        || (
            type.IsClass
            && type.IsAssignableTo(typeof(IEnumerable))
            && type.Namespace is "System.Collections.Generic" or "System.Collections.Concurrent" or "System.Collections.Immutable"
        );

    private static IEnumerable<object?> ItemsOf(IEnumerable collection)
    {
        // The order of these follows hash codes, which differ from process to process.
        bool isUnordered = collection.GetType().Name is "ConcurrentDictionary`2" or "ImmutableDictionary`2" or "ImmutableHashSet`1";
        IEnumerable<object?> items = collection.Cast<object?>();
        return isUnordered ? items.OrderBy(item => item?.ToString(), StringComparer.Ordinal) : items;
    }

    private void Visit(object? value)
    {
        Add(value?.GetType().ToString() ?? "null");
        if (value is null)
        {
            return;
        }

        if (HasIdentity(value) && !_seen.TryAdd(value, _seen.Count))
        {
            Add($"same as {_seen[value]}");
        }
        else if (TextOf(value) is { } text)
        {
            Add(text);
        }
        else
        {
            VisitMembers(value);
        }
    }

    private void VisitMembers(object value)
    {
        Layout layout = Layouts.GetOrAdd(value.GetType(), LayoutOf);
        foreach (FieldInfo field in layout.Fields)
        {
            Add(field.Name);
            _waiting.Enqueue(field.GetValue(value));
        }

        foreach (PropertyInfo comparer in layout.Comparers)
        {
            _waiting.Enqueue(comparer.GetValue(value));
        }

        if (layout.IsCollection)
        {
            List<object?> items = [.. ItemsOf((IEnumerable)value)];
            Add(value is Array array ? string.Join(',', Enumerable.Range(0, array.Rank).Select(array.GetLength)) : $"{items.Count}");
            items.ForEach(_waiting.Enqueue);
        }
    }

    private void Add(string text)
    {
        _hash.AppendData(BitConverter.GetBytes(text.Length));
        _hash.AppendData(MemoryMarshal.AsBytes(text.AsSpan()));
    }

    private sealed record Layout(List<FieldInfo> Fields, PropertyInfo[] Comparers, bool IsCollection);
}
