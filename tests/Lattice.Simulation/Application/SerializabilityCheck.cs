using Lattice.Client;
using Lattice.Grains.Requests;
using Lattice.Simulation.Runtime;

namespace Lattice.Simulation.Application;

/// <summary>
/// Checks that the watched changes are exactly those of the transactions, and that these are strictly serializable: their dependencies and
/// their order in real time form no cycle (Adya, 1999). The changes give the order of each key's versions.
/// </summary>
internal sealed class SerializabilityCheck(IReadOnlyList<Attempt> attempts, ChangeLog log)
{
    private readonly Dictionary<string, HashSet<string>> _later = new(StringComparer.Ordinal);

    /// <param name="registers">The keys that are never deleted, so that a missing record is their first version.</param>
    public void Check(IReadOnlyList<string> registers)
    {
        List<Attempt> effective = [.. attempts.Where(attempt => IsCommitted(attempt) || attempt.Result is not null)];
        effective.ForEach(attempt => _later[attempt.Label] = [.. effective.Where(b => b.Invoked > attempt.Returned).Select(b => b.Label)]);
        foreach (List<Change> versions in registers.Select(log.Of))
        {
            for (int i = 1; i < versions.Count; i++)
            {
                Order(versions[i - 1].Record!.Text, versions[i].Record!.Text);
            }
        }

        foreach (Attempt attempt in effective)
        {
            bool hasHeld = attempt.Result?.Status != CommandStatus.ConditionFailed;
            foreach (
                (string key, ulong revision) in attempt
                    .Seen.Concat(hasHeld ? attempt.Required : [])
                    .Where(read => registers.Contains(read.Key))
            )
            {
                OrderRead(attempt.Label, key, revision);
            }
        }

        HashSet<string> done = [];
        effective.ForEach(attempt => Visit(attempt.Label, [], done));
    }

    /// <summary>Also checks that all puts of the transaction were watched once and with one revision, or none.</summary>
    private bool IsCommitted(Attempt attempt)
    {
        List<Change> puts = [.. attempt.Written.SelectMany(log.Of).Where(change => change.Record?.Text == attempt.Label)];
        bool isCommitted = attempt.Returned == long.MaxValue ? puts.Count > 0 : attempt.Result?.Status == CommandStatus.Done;
        return
            puts.Select(put => put.KeyText).SequenceEqual(isCommitted ? attempt.Written : [])
            && puts.TrueForAll(put => put.Revision == (attempt.Result?.Revision ?? puts[0].Revision))
            ? isCommitted
            : throw new SimulationFailure(
                $"{attempt.Label} (committed: {isCommitted}) writes {string.Join(", ", attempt.Written)}, "
                    + $"but the watch shows [{string.Join(", ", puts.Select(put => $"{put.KeyText} at {put.Revision}"))}]."
            );
    }

    private void OrderRead(string reader, string key, ulong revision)
    {
        List<Change> versions = log.Of(key);
        int read = versions.FindIndex(version => version.Revision == revision);
        if (read >= 0)
        {
            Order(versions[read].Record!.Text, reader);
        }
        else if (revision != 0)
        {
            throw new SimulationFailure($"{reader} saw {key} at revision {revision}, which the watch does not show.");
        }

        if (read + 1 < versions.Count)
        {
            Order(reader, versions[read + 1].Record!.Text);
        }
    }

    private void Order(string first, string second)
    {
        if (first != second)
        {
            _later[first].Add(second);
        }
    }

    private void Visit(string label, List<string> path, HashSet<string> done)
    {
        if (done.Contains(label))
        {
            return;
        }

        if (path.IndexOf(label) is >= 0 and int start)
        {
            throw new SimulationFailure(
                $"The transactions are not serializable. Each precedes the next: {string.Join(", ", path[start..])}, {label}."
            );
        }

        path.Add(label);
        foreach (string later in _later[label])
        {
            Visit(later, path, done);
        }

        path.RemoveAt(path.Count - 1);
        done.Add(label);
    }
}
