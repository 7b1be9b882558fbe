using System.Collections;
using System.Reflection;
using System.Runtime.CompilerServices;

namespace Lattice.Orleans.Json;

/// <summary>Creates and fills the collections of one type. The items of a dictionary are its pairs.</summary>
internal sealed class CollectionFactory
{
    private const BindingFlags Constructors = BindingFlags.Instance | BindingFlags.Public | BindingFlags.NonPublic;

    private readonly Type _type;
    private readonly Type? _key;
    private readonly Type _value;
    private readonly Type _item;
    private readonly TypedItems _items;
    private readonly ConstructorInfo? _empty;
    private readonly MethodBase? _fromItems;
    private readonly bool _isStack;

    /// <param name="type">Type of the collections.</param>
    /// <param name="key">Type of the keys; null unless it is a dictionary.</param>
    /// <param name="value">Type of the items, or of a dictionary's values.</param>
    public CollectionFactory(Type type, Type? key, Type value)
    {
        (_type, _key, _value) = (type, key, value);
        _item = key is null ? value : typeof(KeyValuePair<,>).MakeGenericType(key, value);
        Type items = key is null ? typeof(TypedItems<>).MakeGenericType(value) : typeof(TypedPairs<,>).MakeGenericType(key, value);
        _items = (TypedItems)Activator.CreateInstance(items)!;
        IsWrapper = DerivesFrom("ReadOnly");
        _isStack = DerivesFrom("Stack") || DerivesFrom("ConcurrentStack") || DerivesFrom("ImmutableStack");
        bool isFixed = type.IsArray || type.IsValueType || IsWrapper || DerivesFrom("Immutable") || DerivesFrom("Frozen");
        IsFillable = !isFixed && type.IsAssignableTo(typeof(ICollection<>).MakeGenericType(_item));
        _empty = IsFillable && !type.IsAbstract ? type.GetConstructor(Constructors, []) : null;
        _fromItems = Creators().Where(TakesItems).MaxBy(creator => creator.GetParameters().Length);
    }

    public bool IsFillable { get; }

    /// <summary>Whether it only shows another collection, as the result of <c>AsReadOnly</c> does.</summary>
    public bool IsWrapper { get; }

    public bool CanCreateEmpty => _empty is not null;

    public bool CanCreate => _type.IsArray || _empty is not null || _fromItems is not null;

    /// <summary>Returns the list, set or dictionary that can stand for a collection.</summary>
    public static Type PlainTypeOf(Type type, Type? key, Type value)
    {
        if (key is not null)
        {
            return typeof(Dictionary<,>).MakeGenericType(key, value);
        }

        bool isSet = type.IsAssignableTo(typeof(IReadOnlySet<>).MakeGenericType(value));
        return (isSet ? typeof(HashSet<>) : typeof(List<>)).MakeGenericType(value);
    }

    public IEnumerable<(object Key, object? Value)> PairsOf(object dictionary) => _items.PairsOf(dictionary);

    public object PairOf(object key, object? value) => _items.PairOf(key, value);

    /// <summary>Replaces the items of a collection that <see cref="IsFillable"/>, and returns how many it has then.</summary>
    public int Fill(object collection, List<object?> items) => _items.Fill(collection, items);

    /// <summary>If no constructor takes the comparer, the collection has the one that its class chooses.</summary>
    public object CreateEmpty(object? comparer)
    {
        ConstructorInfo? withComparer = Array.Find(comparer is null ? [] : _type.GetConstructors(), constructor =>
            constructor.GetParameters() is [var only] && IsComparer(only) && only.ParameterType.IsInstanceOfType(comparer)
        );
        return withComparer?.Invoke([comparer]) ?? _empty!.Invoke([]);
    }

    /// <exception cref="NotSupportedException">The type has no constructor for that.</exception>
    public object Create(List<object?> items, object? comparer)
    {
        if (_type.IsArray)
        {
            return _items.ToArray(items);
        }

        if (_fromItems is null)
        {
            throw new NotSupportedException($"The collection {_type} needs a constructor that takes its items, or one without parameters.");
        }

        // A stack lists its newest item first.
        if (_isStack)
        {
            items.Reverse();
        }

        object?[] arguments =
        [
            .. _fromItems.GetParameters().Select(parameter => IsComparer(parameter) ? comparer : Pack(parameter, items, comparer)),
        ];
        return _fromItems is ConstructorInfo constructor ? constructor.Invoke(arguments) : _fromItems.Invoke(null, arguments)!;
    }

    private static bool IsComparer(ParameterInfo parameter) => parameter.ParameterType.Name is "IComparer`1" or "IEqualityComparer`1";

    private bool DerivesFrom(string prefix) =>
        StateMember
            .WithBaseClasses(_type)
            .Any(type => StateMember.IsOfDotNet(type) && type.Name.StartsWith(prefix, StringComparison.Ordinal));

    /// <summary>An immutable collection is created by a static class of the same name, such as <c>ImmutableList</c>.</summary>
    private IEnumerable<MethodBase> Creators()
    {
        string name = _type.Name.Split('`')[0];
        Type[] arguments = _type.GenericTypeArguments;
        Type? builder = StateMember.IsOfDotNet(_type) && arguments.Length > 0 ? _type.Assembly.GetType($"{_type.Namespace}.{name}") : null;
        IEnumerable<MethodBase> methods =
            from method in builder?.GetMethods() ?? []
            where (method.Name == "CreateRange" || method.Name == $"To{name}") && method.GetGenericArguments().Length == arguments.Length
            select method.MakeGenericMethod(arguments);
        return methods.Concat(_type.IsAbstract || _type.IsArray ? [] : _type.GetConstructors());
    }

    private bool TakesItems(MethodBase creator) =>
        creator.GetParameters() is { Length: <= 2 } parameters
        && Array.FindAll(parameters, parameter => !IsComparer(parameter)) is [var only]
        && PackedTypeFor(only, isSorted: false) is not null;

    private Type? PackedTypeFor(ParameterInfo parameter, bool isSorted)
    {
        Type keyed = _key is null
            ? (isSorted ? typeof(SortedSet<>) : typeof(HashSet<>)).MakeGenericType(_value)
            : (isSorted ? typeof(SortedDictionary<,>) : typeof(Dictionary<,>)).MakeGenericType(_key, _value);
        Type[] candidates = [typeof(List<>).MakeGenericType(_item), _item.MakeArrayType(), keyed];
        bool takesCollection = parameter.ParameterType.IsAssignableTo(typeof(IEnumerable));

        return takesCollection ? Array.Find(candidates, parameter.ParameterType.IsAssignableFrom) : null;
    }

    /// <summary>Puts the items into a collection that a parameter accepts.</summary>
    private object Pack(ParameterInfo parameter, List<object?> items, object? comparer)
    {
        Type compared = _key ?? _value;
        bool isSorted = comparer is not null && !typeof(IEqualityComparer<>).MakeGenericType(compared).IsInstanceOfType(comparer);
        Type packed = PackedTypeFor(parameter, isSorted)!;
        if (packed.IsArray)
        {
            return _items.ToArray(items);
        }

        bool takesComparer = comparer is not null && packed.GetGenericTypeDefinition() != typeof(List<>);
        object collection = Activator.CreateInstance(packed, takesComparer ? [comparer] : [])!;
        Fill(collection, items);
        return collection;
    }

    private abstract class TypedItems
    {
        public abstract Array ToArray(List<object?> items);

        public abstract int Fill(object collection, List<object?> items);

        public virtual IEnumerable<(object Key, object? Value)> PairsOf(object dictionary) => throw new NotSupportedException();

        public virtual object PairOf(object key, object? value) => throw new NotSupportedException();
    }

    private class TypedItems<T> : TypedItems
    {
        public override Array ToArray(List<object?> items) => items.ConvertAll(Cast<T>).ToArray();

        [MethodImpl(Hot.Path)]
        public override int Fill(object collection, List<object?> items)
        {
            var typed = (ICollection<T>)collection;
            typed.Clear();
            foreach (object? item in items)
            {
                typed.Add(Cast<T>(item));
            }

            return typed.Count;
        }

        protected static TValue Cast<TValue>(object? value) => value is null ? default! : (TValue)value;
    }

    private sealed class TypedPairs<TKey, TValue> : TypedItems<KeyValuePair<TKey, TValue>>
    {
        public override IEnumerable<(object Key, object? Value)> PairsOf(object dictionary) =>
            ((IEnumerable<KeyValuePair<TKey, TValue>>)dictionary).Select(pair => ((object)pair.Key!, (object?)pair.Value));

        public override object PairOf(object key, object? value) => KeyValuePair.Create((TKey)key, Cast<TValue>(value));
    }
}
