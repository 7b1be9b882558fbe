using System.Collections.Concurrent;
using System.Diagnostics.CodeAnalysis;
using System.Reflection;
using System.Runtime.CompilerServices;
using System.Text.Json;
using System.Text.Json.Serialization;
using System.Text.Json.Serialization.Metadata;

namespace Lattice.Client.Core.Recipes;

/// <summary>Keeps the defaults of System.Text.Json from losing a part of a <see cref="LatticeValues{T}"/>.</summary>
internal static class JsonValues
{
    public const string NeedsReflection = "Pass a JsonTypeInfo from a source-generated context.";

    public const BindingFlags OwnFields = BindingFlags.Instance | BindingFlags.Public | BindingFlags.NonPublic | BindingFlags.DeclaredOnly;

    private const string CopesWithTrimming = "A member whose field was trimmed is not set, and the write then checks what comes back.";

    private static readonly ConditionalWeakTable<JsonSerializerOptions, Tuple<JsonSerializerOptions, JsonSerializerOptions>> Derived = [];
    private static readonly ConcurrentDictionary<Type, PropertyInfo?> OwnProperties = [];

    public static JsonSerializerOptions ByReflection
    {
        [RequiresUnreferencedCode(NeedsReflection), RequiresDynamicCode(NeedsReflection)]
        get
        {
            field ??= new JsonSerializerOptions
            {
                PropertyNameCaseInsensitive = true,
                TypeInfoResolver = new DefaultJsonTypeInfoResolver(),
            };
            field.MakeReadOnly();
            return field;
        }
    }

    /// <summary>
    /// Returns a serializer that also stores public fields, and reads members without a public setter. A contract that the application
    /// has built by hand stays as it is.
    /// </summary>
    public static CheckedJson<T> WithoutLosses<T>(JsonTypeInfo<T> json)
    {
        if (
            json.Options is not { IsReadOnly: true, TypeInfoResolver: not null } options
            || !options.TryGetTypeInfo(typeof(T), out JsonTypeInfo? resolved)
            || resolved != json
        )
        {
            return new CheckedJson<T>(json, compared: json);
        }

        (JsonSerializerOptions stored, JsonSerializerOptions compared) = Derived.GetValue(options, Derive);
        return new CheckedJson<T>(stored.GetTypeInfo<T>(), compared.GetTypeInfo<T>());
    }

    private static Tuple<JsonSerializerOptions, JsonSerializerOptions> Derive(JsonSerializerOptions given)
    {
        // A member of the type object is read as a JsonElement, which has to be written again.
        IJsonTypeInfoResolver complete = JsonTypeInfoResolver
            .Combine(given.TypeInfoResolver, ElementJson.Default)
            .WithAddedModifier(AddSetters);
        return Tuple.Create(With(RefuseLostMembers), With(LeaveOutComputed));

        JsonSerializerOptions With(Action<JsonTypeInfo> modifier)
        {
            var options = new JsonSerializerOptions(given)
            {
                IncludeFields = true,
                TypeInfoResolver = complete.WithAddedModifier(modifier),
                Converters = { new WholeText() },
            };
            options.MakeReadOnly();
            return options;
        }
    }

    private static bool IsOnlyWritten(JsonPropertyInfo member) => member is { Get: not null, Set: null, AssociatedParameter: null };

    private static void AddSetters(JsonTypeInfo type)
    {
        if (type.Options.IgnoreReadOnlyProperties || type.Options.IgnoreReadOnlyFields)
        {
            return;
        }

        foreach (JsonPropertyInfo member in type.Properties.Where(IsOnlyWritten))
        {
            member.Set = member.AttributeProvider switch
            {
                FieldInfo readOnly => readOnly.SetValue,
                PropertyInfo { SetMethod: not null } property => property.SetValue,
                PropertyInfo property when FindBackingField(property) is { } backing => backing.SetValue,
                _ => null,
            };
        }
    }

    /// <summary>These members would be missing in the JSON, so a comparison of JSON cannot find them.</summary>
    private static void RefuseLostMembers(JsonTypeInfo type)
    {
        HiddenState.Watch(type);
        Type declared = type.Type;
        if (type is { Kind: JsonTypeInfoKind.Object, PolymorphismOptions: null } && !declared.IsSealed)
        {
            type.OnSerializing += value => RequireDeclaredType(value, declared);
        }

        if (type.Kind is JsonTypeInfoKind.Enumerable or JsonTypeInfoKind.Dictionary && !declared.IsArray)
        {
            type.OnSerializing += RequireOnlyItems;
        }
    }

    private static void RequireOnlyItems(object collection)
    {
        if (OwnProperties.GetOrAdd(collection.GetType(), FindOwnProperty) is { } lost)
        {
            throw new NotSupportedException(
                $"Nothing was written. Only the items of a {collection.GetType().Name} would be stored, without {lost.Name}. "
                    + "Make the collection a member of a class."
            );
        }
    }

    private static void RequireDeclaredType(object value, Type declared)
    {
        Type actual = value.GetType();
        if (actual != declared)
        {
            throw new NotSupportedException(
                $"Nothing was written. A {actual.Name} would be read as {declared.Name}. Give {declared.Name} the attribute "
                    + $"[JsonDerivedType(typeof({actual.Name}), \"{actual.Name}\")], or a JsonConverter."
            );
        }
    }

    /// <summary>A property that is computed from stored ones loses nothing, and may depend on the time.</summary>
    private static void LeaveOutComputed(JsonTypeInfo type)
    {
        if (!type.Properties.All(IsOnlyWritten) && !HasHiddenState(type))
        {
            foreach (JsonPropertyInfo computed in type.Properties.Where(IsOnlyWritten))
            {
                computed.ShouldSerialize = static (_, _) => false;
            }
        }
    }

    /// <summary>The collections of .NET only have settings as properties, such as a capacity.</summary>
    [UnconditionalSuppressMessage("Trimming", "IL2070", Justification = "A property that was trimmed has no value.")]
    private static PropertyInfo? FindOwnProperty(Type collection) =>
        Array.Find(collection.GetProperties(BindingFlags.Instance | BindingFlags.Public), property =>
            property.CanWrite
            && property.DeclaringType!.Namespace?.StartsWith("System.", StringComparison.Ordinal) != true
            && !property.IsDefined(typeof(JsonIgnoreAttribute))
            && FindBackingField(property) is not null
        );

    [UnconditionalSuppressMessage("Trimming", "IL2075", Justification = CopesWithTrimming)]
    private static FieldInfo? FindBackingField(PropertyInfo property) =>
        property.DeclaringType!.GetField($"<{property.Name}>k__BackingField", OwnFields);

    /// <summary>Whether a private field, or a property whose field cannot be set, may have a value.</summary>
    [UnconditionalSuppressMessage("Trimming", "IL2075", Justification = CopesWithTrimming)]
    private static bool HasHiddenState(JsonTypeInfo type) =>
        type
            .Properties.Where(IsOnlyWritten)
            .Select(member => member.AttributeProvider)
            .OfType<PropertyInfo>()
            .Any(property =>
                property.GetMethod?.IsDefined(typeof(CompilerGeneratedAttribute)) == true
                || property
                    .DeclaringType!.GetFields(OwnFields)
                    .Any(state => !state.IsPublic && !state.Name.EndsWith("k__BackingField", StringComparison.Ordinal))
            );
}

[JsonSerializable(typeof(JsonElement))]
internal sealed partial class ElementJson : JsonSerializerContext;
