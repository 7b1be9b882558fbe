using Lattice.Simulation.Runtime;

namespace Lattice.Simulation.Clients;

/// <summary>Invariants that every transaction preserves, so every consistent read must show them.</summary>
internal static class Invariants
{
    /// <summary>Checks one reply, which is a snapshot of the group.</summary>
    public static void Check(PendingCall call, GroupKeys keys, IReadOnlyDictionary<string, SeenRecord> seen)
    {
        foreach (string[] pair in keys.Pairs)
        {
            if (seen.TryGetValue(pair[0], out SeenRecord a) && seen.TryGetValue(pair[1], out SeenRecord b) && a != b)
            {
                throw new SimulationFailure(
                    $"{call}: a pair that is always written together was read as {pair[0]} = {a} and {pair[1]} = {b}."
                );
            }
        }

        if (!keys.Accounts.All(seen.ContainsKey))
        {
            return;
        }

        int sum = 0;
        int open = 0;
        foreach (string account in keys.Accounts)
        {
            if (seen[account].Present)
            {
                open++;
                sum += CommandMix.Number(seen[account].Value);
            }
        }

        if (open != 0 && (open != keys.Accounts.Count || sum != GroupKeys.Money))
        {
            throw new SimulationFailure(
                $"{call}: {open} of {keys.Accounts.Count} accounts exist and hold {sum} instead of {GroupKeys.Money}."
            );
        }
    }
}
