namespace Lattice.Simulation.Faults;

/// <summary>Omits faults from a run, and records the others. Omitting one does not change when the others are due.</summary>
internal sealed class FaultFilter(RunOptions options)
{
    public const string SlotMoves = "slots move";
    public const string GroupMoves = "groups move";
    public const string Upgrade = "nodes are upgraded";
    public const string ExpiringSessions = "sessions expire";
    public const string LastingFailure = "a minority stays broken";

    private readonly SortedSet<string> _kinds = new(StringComparer.Ordinal);

    /// <summary>Names of all kinds of faults.</summary>
    public static IEnumerable<string> Names =>
        Nemesis
            .Faults(membership: null!)
            .Concat(CorruptionFaults.All)
            .Select(fault => fault.Name)
            .Concat([SlotMoves, GroupMoves, Upgrade, ExpiringSessions, LastingFailure]);

    /// <summary>Kinds of the faults that were allowed so far.</summary>
    public IReadOnlyCollection<string> Kinds => _kinds;

    /// <summary>Number of faults that were allowed so far.</summary>
    public int Count { get; private set; }

    /// <summary>Whether a fault that is due may be injected.</summary>
    public bool Allows(string name)
    {
        if (Count >= options.MaxFaults || options.Without.Contains(name, StringComparer.Ordinal))
        {
            return false;
        }

        Count++;
        _kinds.Add(name);
        return true;
    }
}
