using System.Runtime.CompilerServices;
using System.Runtime.InteropServices;
using System.Text.Json;

namespace Lattice.Orleans.Json;

/// <summary>The stored members of one object that its class does not have. Another version of the application needs them.</summary>
/// <param name="Source">The state from which they were read. It has their notes, and the objects to which they refer.</param>
/// <param name="Path">The path of their object in that state.</param>
/// <param name="Members">The members.</param>
internal sealed record KeptMembers(ReadObjects Source, string Path, JsonProperty[] Members)
{
    /// <summary>By the object that was read with them. They follow it wherever the application puts it.</summary>
    public static ConditionalWeakTable<object, KeptMembers> ByOwner { get; } = [];

    public static bool HaveSameValues(KeptMembers? first, KeptMembers? second) =>
        first is null || second is null
            ? first is null && second is null
            : first.Members.Length == second.Members.Length && first.Members.Zip(second.Members, IsSame).All(isSame => isSame);

    public bool Has(string name) => Array.Exists(Members, member => member.NameEquals(name));

    private static bool IsSame(JsonProperty first, JsonProperty second) =>
        first.Name == second.Name && JsonMarshal.GetRawUtf8Value(first.Value).SequenceEqual(JsonMarshal.GetRawUtf8Value(second.Value));
}

/// <summary>An object of a state, as it was read or written.</summary>
/// <param name="Owner">The object, or a copy of the struct.</param>
/// <param name="Shape">Its class.</param>
/// <param name="Path">Its place.</param>
/// <param name="Kept">Null if it keeps nothing.</param>
internal sealed record StateObject(object Owner, ObjectShape Shape, string Path, KeptMembers? Kept)
{
    /// <summary>The paths to which other items of its lists can move it; null if it is in none. Only a writer says so.</summary>
    public string? Lists { get; init; }
}

/// <summary>The objects of one state of the application, as it was last read or written.</summary>
/// <param name="Root">The state.</param>
/// <param name="Path">Its place within Orleans' own data; empty if there is none around it.</param>
/// <param name="Objects">At least those whose class keeps members anywhere.</param>
internal sealed record StateObjects(object? Root, string Path, IReadOnlyList<StateObject> Objects)
{
    /// <summary>By the state that was read with kept members.</summary>
    public static ConditionalWeakTable<object, StateObjects> ByRoot { get; } = [];

    /// <summary>The history with which it was read; null if it was written.</summary>
    public IClassHistory? History { get; init; }

    public bool KeepsAny => Objects.Any(next => next.Kept is not null);

    /// <summary>Returns the same objects at another place of Orleans' data, as when a prepared state is committed.</summary>
    public StateObjects MovedTo(string path) =>
        path == Path ? this : new(Root, path, [.. Objects.Select(next => next with { Path = path + next.Path[Path.Length..] })]);
}
