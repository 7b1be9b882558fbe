using Lattice.Client;
using Lattice.Grains.Requests;
using Lattice.Simulation.Runtime;

namespace Lattice.Simulation.Application;

/// <summary>The changes that one watcher has received. Each has to replace the record of the key's previous change.</summary>
internal sealed class ChangeLog(string name)
{
    private readonly Dictionary<string, List<Change>> _byKey = new(StringComparer.Ordinal);

    /// <summary>Whether the watch has never expired.</summary>
    public bool IsComplete { get; private set; } = true;

    public IEnumerable<string> Keys => _byKey.Keys;

    public List<Change> Of(string key) => _byKey.GetValueOrDefault(key) ?? [];

    public static string Describe(Change change) => $"{change.Kind} at {change.Revision} over {change.PreviousRevision}";

    public void Add(Change change)
    {
        List<Change> known = _byKey[change.KeyText] = Of(change.KeyText);
        bool isKnown = known.Count > 0 || (IsComplete && change.KeyText.StartsWith(Applications.Prefix, StringComparison.Ordinal));
        if (isKnown && !AreSame(known.LastOrDefault()?.Record, change.Previous))
        {
            throw new SimulationFailure(
                $"The {name} misses or repeats a change of {change.KeyText}: "
                    + $"{string.Join(", ", known.TakeLast(3).Append(change).Select(Describe))}."
            );
        }

        known.Add(change);
    }

    /// <summary>Called when the watch has caught up, for a transaction that had returned before the watch was resumed.</summary>
    public void RequirePutsOf(Attempt attempt)
    {
        foreach (Operation put in attempt.Command.Operations.Where(operation => operation.Kind == OperationKind.Put))
        {
            string key = System.Text.Encoding.UTF8.GetString(put.Key.Span);
            if (!Of(key).Exists(change => change.Revision == attempt.Result!.Revision))
            {
                throw new SimulationFailure(
                    $"The {name} has caught up without the acknowledged put of {key} at {attempt.Result!.Revision}."
                );
            }
        }
    }

    /// <summary>The watch has expired, and begins again.</summary>
    public void Reset()
    {
        IsComplete = false;
        _byKey.Clear();
    }

    public static bool AreSame(LatticeRecord? a, LatticeRecord? b) => (a?.Revision, a?.Text) == (b?.Revision, b?.Text);
}
