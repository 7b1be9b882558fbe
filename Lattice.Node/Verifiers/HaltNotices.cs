namespace Lattice.Node.Verifiers;

/// <summary>Buffers the latest reports of halted nodes until the verifiers read them. Thread-safe.</summary>
internal sealed class HaltNotices
{
    private const int Most = 32;

    private readonly Lock _gate = new();
    private readonly List<Incident> _halts = [];
    private HashSet<uint> _newGroups = [];

    public void Add(Incident halt)
    {
        lock (_gate)
        {
            _halts.Add(halt);
            _newGroups.Add(halt.Group);
            _halts.RemoveRange(0, Math.Max(0, _halts.Count - Most));
        }
    }

    /// <summary>Returns the groups for which a halt was reported since the last call.</summary>
    internal HashSet<uint> TakeNewGroups()
    {
        lock (_gate)
        {
            (HashSet<uint> taken, _newGroups) = (_newGroups, []);
            return taken;
        }
    }

    /// <summary>Returns the halts in a group.</summary>
    public IReadOnlyList<Incident> Of(uint group)
    {
        lock (_gate)
        {
            return [.. _halts.Where(h => h.Group == group)];
        }
    }
}
