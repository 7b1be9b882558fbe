namespace Lattice.Core.Balancing;

/// <summary>Chooses the changes of a plan that are made at the same time.</summary>
public static class ConcurrentMoves
{
    // The history of operations is one record, and lists the moves of each operation.
    private const int MaxCopies = 32;
    private const int MaxWithoutCopy = 256;

    /// <summary>Returns the first changes of a plan if these copy nothing. Otherwise returns copies between different nodes.</summary>
    public static IReadOnlyList<PlacementChange> Of(IReadOnlyList<PlacementChange> plan)
    {
        PlacementChange[] withoutCopy = [.. plan.TakeWhile(change => !change.Receivers.Any()).Take(MaxWithoutCopy)];
        return withoutCopy.Length > 0 ? withoutCopy : [.. Copies(plan).Take(MaxCopies)];
    }

    private static IEnumerable<PlacementChange> Copies(IReadOnlyList<PlacementChange> plan)
    {
        HashSet<uint> groups = [];
        HashSet<int> donors = [];
        HashSet<int> receivers = [];
        HashSet<int> copying = [];
        foreach (PlacementChange change in plan)
        {
            // A change improves the balance only if its nodes are as heavy and as light as the plan assumes. Groups could otherwise move
            // back and forth.
            bool needsEarlierChange =
                groups.Contains(change.Group) || donors.Overlaps(change.Receivers) || receivers.Overlaps(change.Donors);

            // A node sends or receives one group at a time, so that a move costs its clients no more than in a small cluster.
            int[] nodes = [change.Leader, .. change.Receivers];
            if (change.Receivers.Any() && !needsEarlierChange && !copying.Overlaps(nodes))
            {
                copying.UnionWith(nodes);
                yield return change;
            }

            groups.Add(change.Group);
            donors.UnionWith(change.Donors);
            receivers.UnionWith(change.Receivers);
        }
    }
}
