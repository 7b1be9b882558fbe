namespace Lattice.Node.Balancing;

/// <summary>Chooses the changes of a plan that one operation makes. They can be made in any order, and at the same time.</summary>
internal static class ConcurrentMoves
{
    // The history of operations is one record, and lists the moves of each operation.
    private const int MaxCopies = 32;
    private const int MaxWithoutCopy = 256;

    // A node makes its copies in turn. With several, the other nodes need not wait for the slowest copy before they make their next.
    private const int RepairsPerNode = 4;

    /// <summary>A node gets one copy, so that the operation is short, and a repair need not wait long for its end.</summary>
    public static IReadOnlyList<PlacementChange> OfBalance(IReadOnlyList<PlacementChange> plan) => Of(plan, copiesPerNode: 1);

    public static IReadOnlyList<PlacementChange> OfRepair(IReadOnlyList<PlacementChange> plan) => Of(plan, RepairsPerNode);

    /// <summary>Returns the first changes of a plan if these copy nothing, and otherwise copies.</summary>
    private static PlacementChange[] Of(IReadOnlyList<PlacementChange> plan, int copiesPerNode)
    {
        PlacementChange[] withoutCopy = [.. plan.TakeWhile(change => !change.Receivers.Any()).Take(MaxWithoutCopy)];
        return withoutCopy.Length > 0 ? withoutCopy : [.. Copies(plan, copiesPerNode).Take(MaxCopies)];
    }

    private static IEnumerable<PlacementChange> Copies(IReadOnlyList<PlacementChange> plan, int copiesPerNode)
    {
        HashSet<uint> groups = [];
        HashSet<int> donors = [];
        HashSet<int> receivers = [];
        List<int> copying = [];
        foreach (PlacementChange change in plan)
        {
            // A change improves the balance only if its nodes are as heavy and as light as the plan assumes. Groups could otherwise move
            // back and forth.
            bool needsEarlierChange =
                groups.Contains(change.Group) || donors.Overlaps(change.Receivers) || receivers.Overlaps(change.Donors);
            int[] nodes = [change.Leader, .. change.Receivers];
            bool haveTime = nodes.All(node => copying.Count(other => other == node) < copiesPerNode);
            if (change.Receivers.Any() && !needsEarlierChange && haveTime)
            {
                copying.AddRange(nodes);
                yield return change;
            }

            groups.Add(change.Group);
            donors.UnionWith(change.Donors);
            receivers.UnionWith(change.Receivers);
        }
    }
}
