using System.Collections.Concurrent;
using System.Text.RegularExpressions;
using Newtonsoft.Json;
using Newtonsoft.Json.Linq;
using Newtonsoft.Json.Serialization;
using Orleans.Serialization.TypeSystem;

namespace Lattice.Orleans.Json;

/// <summary>Names types in stored JSON. A stored name leads only to a type that the application allows Orleans to deserialize.</summary>
/// <param name="binder">Resolves the names for Orleans' JSON serializer.</param>
/// <param name="converter">Names types in grain calls, by their aliases.</param>
internal sealed partial class TypeNames(ISerializationBinder binder, TypeConverter converter)
{
    // Orleans' JSON serializer creates these without a name, so they need no permission.
    private static readonly Type[] PlainJson = [typeof(JObject), typeof(JArray), typeof(JValue)];

    private readonly ConcurrentDictionary<Type, string> _names = new();
    private readonly ConcurrentDictionary<Type, string> _aliases = new(PlainJson.ToDictionary(type => type, Format));
    private readonly ConcurrentDictionary<string, Type?> _types = new(PlainJson.ToDictionary(Format, Type? (type) => type));

    [GeneratedRegex(@", (Version|Culture|PublicKeyToken)=[^,\]]*", RegexOptions.ExplicitCapture | RegexOptions.NonBacktracking)]
    private static partial Regex AssemblyDetails { get; }

    [GeneratedRegex(@",[^\[\]]+", RegexOptions.NonBacktracking)]
    private static partial Regex Assemblies { get; }

    /// <summary>Returns the name as Orleans' JSON serializer writes it: <c>Shop.Cart, Shop</c>.</summary>
    public static string Format(Type type) => AssemblyDetails.Replace(type.AssemblyQualifiedName!, "");

    /// <summary>Returns the name as it is written in C#.</summary>
    public static string InCode(Type type)
    {
        if (Nullable.GetUnderlyingType(type) is { } value)
        {
            return $"{InCode(value)}?";
        }

        if (type.IsArray)
        {
            return $"{InCode(type.GetElementType()!)}[]";
        }

        string name = (type.IsGenericType ? type.GetGenericTypeDefinition() : type).FullName!.Split('`')[0].Replace('+', '.');
        return type.IsGenericType ? $"{name}<{string.Join(", ", type.GenericTypeArguments.Select(InCode))}>" : name;
    }

    /// <summary>
    /// Returns the <see cref="ClassChanges.Generation"/> with which a stored name begins, as in <c>2:Shop.Cart, Shop</c>.
    /// </summary>
    public static int GenerationOf(string? name) =>
        name is [>= '1' and <= '9', ..] && int.TryParse(name.AsSpan(0, Math.Max(0, name.IndexOf(':'))), out int generation)
            ? generation
            : 0;

    /// <summary>
    /// Returns the alias of a converted class where it is the declared one. Version 0.6.0 refuses an unknown name only if it has an alias.
    /// </summary>
    public static string AliasOfDeclared(string name) => name[..(name.IndexOf(':') + 1)];

    public static bool WasDeclared(string name, string alias) => alias == AliasOfDeclared(name);

    public static string WithoutAssemblies(string name) => Assemblies.Replace(name, "");

    public static string WithGeneration(string name, int generation) => generation == 0 ? name : $"{generation}:{name}";

    public static JsonSerializationException Unknown(string name) =>
        new(
            $"The stored type '{name}' is unknown to this version of the application. If the class was renamed, give it one more "
                + "[Alias] with its former namespace and name. If the class is new, deploy it to all silos."
        );

    /// <exception cref="InvalidOperationException">Orleans' JSON serializer would refuse to read the type.</exception>
    public string NameOf(Type type) => _names.TryGetValue(type, out string? name) ? name : _names[type] = RequireAllowed(type);

    /// <inheritdoc cref="NameOf(Type)"/>
    public string NameOf(TypeShape shape) => WithGeneration(NameOf(shape.Type), GenerationOf(shape));

    /// <inheritdoc cref="AliasOf(Type)"/>
    public string AliasOf(TypeShape shape) => WithGeneration(AliasOf(shape.Type), GenerationOf(shape));

    /// <summary>Returns a name that stays the same if a class with <c>[Alias]</c> is renamed.</summary>
    public string AliasOf(Type type) => _aliases.TryGetValue(type, out string? alias) ? alias : _aliases[type] = FindAlias(type);

    /// <summary>Returns null for a type that cannot be stored.</summary>
    public string? TryAliasOf(Type type)
    {
        try
        {
            return AliasOf(type);
        }
        catch (InvalidOperationException)
        {
            return null;
        }
    }

    /// <summary>Finds a type by its name or alias, also in another assembly. Returns null if there is none.</summary>
    public Type? Resolve(string name) => _types.TryGetValue(name, out Type? type) ? type : _types[name] = Find(name);

    private static int GenerationOf(TypeShape shape) => (shape as ObjectShape)?.Changes.Generation ?? 0;

    private string RequireAllowed(Type type)
    {
        string name = Format(type);
        try
        {
            binder.BindToType(assemblyName: null, name);
            return name;
        }
        catch (JsonSerializationException e)
        {
            throw new InvalidOperationException(
                $"The type {type} could not be read again, so nothing was written. Add [GenerateSerializer] to it and to the types in "
                    + $"it, or set another GrainStorageSerializer. {e.Message}",
                e
            );
        }
    }

    private string FindAlias(Type type)
    {
        try
        {
            return converter.Format(type);
        }
        catch (InvalidOperationException)
        {
            // The application may allow more types in JSON than in grain calls.
            return NameOf(type);
        }
    }

    private Type? Find(string name)
    {
        if (GenerationOf(name) > 0)
        {
            return name.EndsWith(':') ? null : Resolve(name[(name.IndexOf(':') + 1)..]);
        }

        try
        {
            return binder.BindToType(assemblyName: null, name);
        }
        catch (Exception e) when (IsUnknown(e))
        {
            return FindAsInCalls(name) ?? FindAsInCalls(WithoutAssemblies(name));
        }
    }

    private Type? FindAsInCalls(string name)
    {
        try
        {
            return converter.TryParse(name, out Type? type) ? type : null;
        }
        catch (Exception e) when (IsUnknown(e))
        {
            return null;
        }
    }

    private static bool IsUnknown(Exception failure) =>
        failure is JsonSerializationException or InvalidOperationException or TypeLoadException or IOException or ArgumentException;
}
