using System.Collections;
using System.Collections.Concurrent;
using System.Diagnostics.CodeAnalysis;
using System.Reflection;
using System.Text;
using System.Text.Json;
using System.Text.Json.Serialization;
using System.Text.Json.Serialization.Metadata;

namespace Lattice.Client.Core.Recipes;

/// <summary>
/// What a value has beside its JSON: non-public fields, the comparers of its collections, and the text of a
/// <see cref="StringBuilder"/>. It is collected while the value is serialized, so other values cost nothing.
/// </summary>
internal sealed class HiddenState
{
    private const int MaxDepth = 8;
    private const string CopesWithTrimming = "A member that was trimmed is not compared.";

    private static readonly ConcurrentDictionary<Type, FieldInfo[]> Fields = [];
    private static readonly ConcurrentDictionary<Type, PropertyInfo?> Comparers = [];

    [ThreadStatic]
    private static HiddenState? _collecting;

    private HashSet<(MemberInfo Place, object? Value)>? _parts;
    private HashSet<object>? _visited;

    /// <summary>Lets a contract report the hidden state of its values to <see cref="Serialize"/>.</summary>
    public static void Watch(JsonTypeInfo type)
    {
        if (type.Type == typeof(StringBuilder) && type.Kind == JsonTypeInfoKind.Object)
        {
            type.OnSerialized += static text => _collecting?.Add(typeof(StringBuilder), text.ToString());
        }
        else if (type.Kind == JsonTypeInfoKind.Object && Array.FindAll(FieldsOf(type.Type), IsHidden) is [_, ..] hidden)
        {
            // After the getters, which may fill a cache.
            type.OnSerialized += value => _collecting?.AddFields(value, hidden, within: null, depth: 0);
        }
        else if (type.Kind is JsonTypeInfoKind.Dictionary or JsonTypeInfoKind.Enumerable && !type.Type.IsArray)
        {
            type.OnSerialized += static collection => _collecting?.AddComparer(collection);
        }

        static bool IsHidden(FieldInfo field) =>
            !field.IsPublic && PropertyOf(field)?.GetMethod?.IsPublic != true && !Has<JsonIncludeAttribute>(field);
    }

    public byte[] Serialize<T>(T value, JsonTypeInfo<T> json)
    {
        HiddenState? outer = _collecting;
        _collecting = this;
        try
        {
            return JsonSerializer.SerializeToUtf8Bytes(value, json);
        }
        finally
        {
            _collecting = outer;
        }
    }

    /// <exception cref="NotSupportedException">The value that was read back lacks a part.</exception>
    public void RequireAllIn(HiddenState read)
    {
        string? loss = _parts?.Except(read._parts ?? []).Select(part => Describe(part.Place)).FirstOrDefault();
        if (loss is not null)
        {
            throw new NotSupportedException($"Nothing was written, because {loss}");
        }
    }

    private static string Describe(MemberInfo place) =>
        place switch
        {
            FieldInfo field => $"{field.DeclaringType!.Name}.{PropertyOf(field)?.Name ?? field.Name} is not public, and would be lost. "
                + "Store it with [JsonInclude], or leave it out with [JsonIgnore].",
            PropertyInfo => "a set or dictionary would be read without its comparer. Use the default one, or create the collection in a "
                + "property of a class without constructor parameters, with "
                + "[JsonObjectCreationHandling(JsonObjectCreationHandling.Populate)].",
            _ => "a StringBuilder would be read without its text. Store a string.",
        };

    private static bool IsOfFramework(Type type) => $"{type.Namespace}.".Split('.')[0] is "System" or "Microsoft";

    /// <summary>Returns the fields that the application has declared, and has not excluded.</summary>
    [UnconditionalSuppressMessage("Trimming", "IL2070", Justification = CopesWithTrimming)]
    private static FieldInfo[] FieldsOf(Type? type) =>
        type is null || IsOfFramework(type)
            ? []
            : Fields.GetOrAdd(type, _ => [.. type.GetFields(JsonValues.OwnFields).Where(IsState), .. FieldsOf(type.BaseType)]);

    private static bool IsState(FieldInfo field) =>
        !field.FieldType.IsAssignableTo(typeof(Delegate)) && !Has<JsonIgnoreAttribute>(field) && !Has<NonSerializedAttribute>(field);

    private static bool Has<TAttribute>(FieldInfo field) =>
        field.IsDefined(typeof(TAttribute)) || PropertyOf(field)?.IsDefined(typeof(TAttribute)) == true;

    [UnconditionalSuppressMessage("Trimming", "IL2075", Justification = CopesWithTrimming)]
    private static PropertyInfo? PropertyOf(FieldInfo backing) =>
        Array.Find(backing.DeclaringType!.GetProperties(JsonValues.OwnFields), property =>
            backing.Name == $"<{property.Name}>k__BackingField"
        );

    /// <summary>Returns the property with the comparer, or with the collection that a read-only one wraps.</summary>
    [UnconditionalSuppressMessage("Trimming", "IL2070", Justification = CopesWithTrimming)]
    private static PropertyInfo? FindComparer(Type collection) =>
        Array.Find(collection.GetProperties(), static property => property.Name is "Comparer" or "KeyComparer")
        ?? Array.Find(collection.GetProperties(JsonValues.OwnFields), property =>
            property.Name is "Dictionary" or "Set" && IsOfFramework(collection)
        );

    [UnconditionalSuppressMessage("Trimming", "IL2070", Justification = CopesWithTrimming)]
    private static bool WrapsFunction(Type comparer) =>
        Array.Exists(comparer.GetFields(JsonValues.OwnFields), static field => field.FieldType.IsAssignableTo(typeof(Delegate)));

    [UnconditionalSuppressMessage("Trimming", "IL2075", Justification = CopesWithTrimming)]
    private static object? CountOf(object collection) =>
        collection is Array array ? array.Length : collection.GetType().GetProperty(nameof(ICollection.Count))?.GetValue(collection);

    private void Add(MemberInfo place, object? value) => (_parts ??= []).Add((place, value));

    private void AddComparer(object collection)
    {
        PropertyInfo? property = Comparers.GetOrAdd(collection.GetType(), FindComparer);
        switch (property?.GetValue(collection))
        {
            case IEnumerable wrapped:
                AddComparer(wrapped);
                break;
            case StringComparer text when text != StringComparer.Ordinal || property.PropertyType == typeof(IComparer<string>):
                Add(property, text);
                break;
            case { } own and not StringComparer when !IsOfFramework(own.GetType()) || WrapsFunction(own.GetType()):
                Add(property, own.GetType());
                break;
        }
    }

    private void AddFields(object owner, FieldInfo[] fields, FieldInfo? within, int depth)
    {
        foreach (FieldInfo field in fields)
        {
            object? value = field.GetValue(owner);
            Add(within ?? field, (field, Summarize(value)));
            if (value is not null && depth < MaxDepth && FieldsOf(value.GetType()) is [_, ..] inner && IsFirstVisit(value))
            {
                AddFields(value, inner, within ?? field, depth + 1);
            }
        }

        bool IsFirstVisit(object value) => (_visited ??= new HashSet<object>(ReferenceEqualityComparer.Instance)).Add(value);

        static object? Summarize(object? value) =>
            value switch
            {
                null or IConvertible or ValueType and IFormattable => value,
                StringBuilder text => text.ToString(),
                IEnumerable and not ValueType => CountOf(value),
                _ => "an object",
            };
    }
}
