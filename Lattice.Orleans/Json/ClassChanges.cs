namespace Lattice.Orleans.Json;

/// <summary>A former and a later name of a member, or of its place.</summary>
internal sealed record NameChange(string Former, string Later);

/// <summary>Turns a stored value into one of the present class.</summary>
/// <param name="Member">The member whose value it converts; null if it converts the whole object.</param>
/// <param name="Former">The type as which the stored value is read.</param>
/// <param name="Result">The type that it returns.</param>
/// <param name="Run">The application's function.</param>
internal sealed record Conversion(string? Member, Type Former, Type Result, Func<object?, object?> Run);

/// <summary>What the application has declared about the changes of one class.</summary>
internal sealed class ClassChanges
{
    /// <summary>Each is one member.</summary>
    public List<NameChange> Renamed { get; } = [];

    /// <summary>Each are two members, although the later one has the id of the former.</summary>
    public List<NameChange> Replaced { get; } = [];

    public List<string> Removed { get; } = [];

    public List<Conversion> Conversions { get; } = [];

    /// <summary>Each conversion begins a generation. A stored object names its own, so no conversion runs twice.</summary>
    public int Generation => Conversions.Count;

    /// <summary>Returns null if the objects of a generation are read as the present class.</summary>
    public Conversion? OfWhole(int generation) => Conversions.Skip(generation).FirstOrDefault(conversion => conversion.Member is null);

    /// <summary>Returns the conversions that the stored value of a member passes in turn, before any of the whole object.</summary>
    public Conversion[] OfMember(int generation, Func<string, bool> isMember) =>
        [.. Conversions.Skip(generation).TakeWhile(conversion => conversion.Member is not null).Where(step => isMember(step.Member!))];
}

/// <summary>The <see cref="ClassChanges"/> of a silo.</summary>
internal sealed class DeclaredChanges
{
    /// <summary>In the order of the calls that made them.</summary>
    public List<(Type Class, ClassChanges Changes)> All { get; } = [];

    /// <summary>Returns the line that declares a change.</summary>
    /// <param name="type">The class.</param>
    /// <param name="calls">Such as <c>.Removed("Fax")</c>.</param>
    public static string Line(Type type, string calls) => $"silo.ConfigureLatticeClass<{TypeNames.InCode(type)}>(c => c{calls});";

    /// <summary>A class inherits the changes of the members of its base classes.</summary>
    public ClassChanges Of(Type type)
    {
        var all = new ClassChanges();
        foreach ((Type owner, ClassChanges declared) in All.Where(next => type == next.Class || type.IsSubclassOf(next.Class)))
        {
            all.Renamed.AddRange(declared.Renamed);
            all.Replaced.AddRange(declared.Replaced);
            all.Removed.AddRange(declared.Removed);
            all.Conversions.AddRange(declared.Conversions.Where(conversion => conversion.Member is not null || owner == type));
        }

        return all;
    }
}

/// <summary>The class has changed, and only the application can say what that means for the stored values.</summary>
internal sealed class UndeclaredChangeException(string message) : InvalidOperationException(message)
{
    /// <summary>Asks about the members that stand where others stood.</summary>
    /// <param name="type">The class.</param>
    /// <param name="changes">The members.</param>
    /// <param name="hasMoved">Whether a name is that of a member both before and after the change, so that it was not renamed.</param>
    public static string Describe(Type type, IReadOnlyCollection<NameChange> changes, Func<string, bool> hasMoved)
    {
        string members = string.Join(", ", changes.Select(change => $"{change.Later} stands where {change.Former} was stored"));
        string different = DeclaredChanges.Line(type, string.Concat(changes.Select(Replaced)));
        if (!changes.Any(MayBeRenamed))
        {
            return $"In {type}, {members}. If the members have only moved, add this line, and each keeps its values: {different} "
                + "If a member was renamed and another has taken its name, give that other member a new name instead.";
        }

        string same = DeclaredChanges.Line(
            type,
            string.Concat(changes.Select(next => MayBeRenamed(next) ? Renamed(next) : Replaced(next)))
        );
        return $"In {type}, {members}. If that is one member with a new name, add this line, and it keeps its values: {same} "
            + $"If they are different members, add this one: {different} Add Renamed for any member that has both a new name and "
            + "a new place.";

        bool MayBeRenamed(NameChange change) => !hasMoved(change.Former) && !hasMoved(change.Later);
    }

    public static string Renamed(NameChange change) => $".Renamed(\"{change.Former}\", to: \"{change.Later}\")";

    private static string Replaced(NameChange change) => $".Replaced(\"{change.Former}\", by: \"{change.Later}\")";
}
