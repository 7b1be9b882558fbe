using System.Collections.Concurrent;
using System.Collections.Immutable;
using System.Diagnostics.CodeAnalysis;
using System.Reflection;
using System.Runtime.CompilerServices;
using System.Text.Json;
using System.Text.Json.Serialization.Metadata;

namespace Lattice.Client.Core.Recipes;

/// <summary>Keeps the defaults of System.Text.Json from losing a part of a <see cref="LatticeValues{T}"/>.</summary>
internal static class JsonValues
{
    public const string NeedsReflection = "Pass a JsonTypeInfo from a source-generated context.";

    private const BindingFlags OwnFields = BindingFlags.Instance | BindingFlags.Public | BindingFlags.NonPublic | BindingFlags.DeclaredOnly;
    private const string CopesWithTrimming = "A member whose field was trimmed is not set, and the write then checks what comes back.";

    private static readonly Type[] Stacks =
    [
        typeof(Stack<>),
        typeof(ConcurrentStack<>),
        typeof(ImmutableStack<>),
        typeof(IImmutableStack<>),
    ];
    private static readonly ConditionalWeakTable<JsonSerializerOptions, JsonSerializerOptions> Derived = [];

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
    /// Returns a contract that also stores public fields, reads members without a public setter, and refuses to write what would not come
    /// back. A contract that the application has built by hand stays as it is.
    /// </summary>
    public static JsonTypeInfo<T> WithoutLosses<T>(JsonTypeInfo<T> json) =>
        json.Options is { IsReadOnly: true, TypeInfoResolver: not null } options
        && options.TryGetTypeInfo(typeof(T), out JsonTypeInfo? resolved)
        && resolved == json
            ? Derived.GetValue(options, Derive).GetTypeInfo<T>()
            : json;

    private static JsonSerializerOptions Derive(JsonSerializerOptions given)
    {
        var complete = new JsonSerializerOptions(given)
        {
            IncludeFields = true,
            TypeInfoResolver = given.TypeInfoResolver!.WithAddedModifier(AddSetters),
        };
        complete.MakeReadOnly();
        var checking = new JsonSerializerOptions(complete)
        {
            TypeInfoResolver = complete.TypeInfoResolver.WithAddedModifier(type => AddChecks(type, complete)),
        };
        checking.MakeReadOnly();
        return checking;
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

    private static void AddChecks(JsonTypeInfo type, JsonSerializerOptions withoutChecks)
    {
        Type declared = type.Type;
        if (type.Kind == JsonTypeInfoKind.Enumerable && declared.IsGenericType && Stacks.Contains(declared.GetGenericTypeDefinition()))
        {
            type.OnSerializing += _ => throw Refusal("A stack would be read in reverse order. Use a list, or a JsonConverter.");
        }

        if (type.Kind != JsonTypeInfoKind.Object)
        {
            return;
        }

        if (!declared.IsSealed && type.PolymorphismOptions is null)
        {
            type.OnSerializing += value => RequireDeclaredType(value, declared);
        }

        // A property that is computed from stored ones loses nothing, and may depend on the time.
        if (type.Properties.Any(IsOnlyWritten) && (type.Properties.All(IsOnlyWritten) || HasHiddenState(type)))
        {
            type.OnSerializing += value => RequireRoundTrip(value, withoutChecks.GetTypeInfo(declared));
        }
    }

    private static void RequireDeclaredType(object value, Type declared)
    {
        string name = value.GetType().Name;
        if (value.GetType() != declared)
        {
            throw Refusal($"A {name} would be read as {declared.Name}. Give {declared.Name} the attribute [JsonDerivedType] for {name}.");
        }
    }

    private static void RequireRoundTrip(object value, JsonTypeInfo type)
    {
        JsonElement written = JsonSerializer.SerializeToElement(value, type);
        if (!JsonElement.DeepEquals(written, JsonSerializer.SerializeToElement(written.Deserialize(type), type)))
        {
            throw Refusal(
                $"A {type.Type.Name} would be read with other values, because these members cannot be set: "
                    + $"{string.Join(", ", type.Properties.Where(IsOnlyWritten).Select(member => member.Name))}. "
                    + "Give them setters or [JsonIgnore], or give the type a JsonConverter."
            );
        }
    }

    private static NotSupportedException Refusal(string reason) => new($"Nothing was written. {reason}");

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
