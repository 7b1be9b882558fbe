using System.Text.Json;
using System.Text.Json.Serialization;
using Lattice.Client.Core.Applications;
using Lattice.Orleans.Json;

namespace Lattice.Orleans.Classes;

/// <summary>
/// The record <c>SERVICE/layout/classes</c>: the members of each stored class, in each of its versions. docs/internals/classes.md has the
/// rules.
/// </summary>
internal sealed record ClassLayout(int Format, ClassRecord[] Classes)
{
    public static ClassLayout None { get; } = new(RecordFormat.Current, []);

    public static byte[] KeyOf(string service) => RecordKey.Prefix(service, Folders.Layout, Folders.Classes)[..^1];

    public static ClassLayout Decode(ReadOnlyMemory<byte>? stored)
    {
        ClassLayout layout = stored is { } json ? JsonSerializer.Deserialize(json.Span, ClassesJson.Default.ClassLayout)! : None;
        RecordFormat.Check(layout.Format, "The layout of the application's classes");
        return layout;
    }

    public byte[] Encode() => JsonSerializer.SerializeToUtf8Bytes(this, ClassesJson.Default.ClassLayout);
}

/// <summary>The history of one class or enum.</summary>
/// <param name="Names">Its aliases or names.</param>
/// <param name="Versions">In the order in which silos have brought them.</param>
/// <param name="Renamed">What any version has declared, so that the others follow it too.</param>
/// <param name="Replaced">The same for members that are different.</param>
internal sealed record ClassRecord(string[] Names, ClassVersion[] Versions, NameChange[] Renamed, NameChange[] Replaced)
{
    /// <summary>Returns all names of a member, the latest first.</summary>
    public List<string> NamesOf(string member)
    {
        List<string> names = [JsonMember.Declared(member)];
        for (int known = 0; known < names.Count; known++)
        {
            string name = names[known];
            names.AddRange([.. Renamed.SelectMany(change => OtherNameIn(change, name)).Where(other => !Includes(names, other)).Distinct()]);
        }

        return [.. names.OrderByDescending(name => Array.FindLastIndex(Renamed, change => JsonMember.AreSimilar(change.Later, name)))];
    }

    public bool AreOneMember(string first, string second) => Includes(NamesOf(first), second);

    public bool AreDeclaredDifferent(string first, string second) =>
        Array.Exists(Replaced, change =>
            NamesOf(first).SelectMany(name => OtherNameIn(change, name)).Any(name => AreOneMember(name, second))
        );

    /// <summary>Whether any version has had a member with this id.</summary>
    public bool Had(string member, string id) =>
        Versions.SelectMany(version => version.Members).Any(known => known.Id == id && JsonMember.AreSimilar(known.Name, member));

    /// <summary>Returns the same object if it has all declarations. A declaration corrects an opposite one.</summary>
    public ClassRecord With(ClassChanges changes) =>
        changes.Renamed.TrueForAll(Renamed.Contains) && changes.Replaced.TrueForAll(Replaced.Contains)
            ? this
            : this with
            {
                Renamed = [.. Renamed.Except(changes.Replaced).Union(changes.Renamed)],
                Replaced = [.. Replaced.Except(changes.Renamed).Union(changes.Replaced)],
            };

    private static bool Includes(List<string> names, string name) => names.Exists(known => JsonMember.AreSimilar(known, name));

    private static string[] OtherNameIn(NameChange change, string name) =>
        JsonMember.AreSimilar(change.Former, name) ? [change.Later]
        : JsonMember.AreSimilar(change.Later, name) ? [change.Former]
        : [];
}

/// <param name="Conversions">For each of its conversions the member; empty for one of the whole object.</param>
/// <param name="Members">In the order of their names.</param>
/// <param name="UsedOn">The last day on which a silo has run with it.</param>
internal sealed record ClassVersion(string[] Conversions, RecordedMember[] Members, DateOnly UsedOn = default)
{
    /// <inheritdoc cref="ClassChanges.Generation"/>
    [JsonIgnore]
    public int Generation => Conversions.Length;

    /// <summary>Whether only Orleans clients have had it. One of those must not keep the silos from starting.</summary>
    public bool IsOfClient { get; init; }

    public bool IsSameAs(ClassVersion other) =>
        Conversions.SequenceEqual(other.Conversions) && Members.Select(WithoutInitial).SequenceEqual(other.Members.Select(WithoutInitial));

    private static RecordedMember WithoutInitial(RecordedMember member) => member with { Initial = null };
}

/// <param name="Name">Its stored name.</param>
/// <param name="Id">As in <see cref="MemberIds"/>, or the number of a member of an enum.</param>
/// <param name="Type">Null for a member of an enum, and for a computed one.</param>
/// <param name="IsComputed">Whether its value is only stored for readers of the JSON.</param>
/// <param name="Initial">The hash of the value that it has if none is stored; null if that is no simple value.</param>
internal sealed record RecordedMember(string Name, string? Id, StoredType? Type, bool IsComputed = false, string? Initial = null)
{
    /// <summary>The names of the elements of its tuples; null if it has none. Only their positions are stored.</summary>
    public string? Elements { get; init; }
}

internal enum TypeKind
{
    /// <summary>A number, a text, or another type of .NET that is no collection.</summary>
    Value,
    Enum,
    Class,
    List,
    Set,
    Dictionary,
}

/// <summary>A declared type, as far as it decides on the stored JSON.</summary>
/// <param name="Kind">What it is.</param>
/// <param name="Name">Its alias or name; null for a collection.</param>
/// <param name="IsNullable">Whether it is a nullable struct.</param>
/// <param name="Key">The type of a dictionary's keys.</param>
/// <param name="Item">The type of a collection's items, or of a dictionary's values.</param>
internal sealed record StoredType(TypeKind Kind, string? Name, bool IsNullable = false, StoredType? Key = null, StoredType? Item = null)
{
    /// <summary>Returns a type in C# that can take its values.</summary>
    /// <param name="resolve">Finds the type with an alias; null if there is none.</param>
    public string InCode(Func<string, Type?> resolve) =>
        Kind switch
        {
            TypeKind.List or TypeKind.Set => $"List<{Item!.InCode(resolve)}>",
            TypeKind.Dictionary => $"Dictionary<{Key!.InCode(resolve)}, {Item!.InCode(resolve)}>",
            _ => (resolve(Name!) is { } type ? TypeNames.InCode(type) : Name) + (IsNullable ? "?" : ""),
        };
}

[JsonSourceGenerationOptions(
    PropertyNamingPolicy = JsonKnownNamingPolicy.CamelCase,
    DefaultIgnoreCondition = JsonIgnoreCondition.WhenWritingDefault,
    UseStringEnumConverter = true
)]
[JsonSerializable(typeof(ClassLayout))]
internal sealed partial class ClassesJson : JsonSerializerContext;
