namespace Lattice.Node.Operations;

/// <summary>The moves of an operation. A move waits while its group's leader or one of its new nodes takes part in another copy.</summary>
internal sealed class MoveQueue(IEnumerable<GroupMove> moves)
{
    private readonly List<GroupMove> _waiting = [.. moves];
    private readonly HashSet<uint> _begun = [];

    public bool IsEmpty => _waiting.Count == 0;

    public bool HasBegun(GroupObservation group) => _begun.Contains(group.Group);

    public bool CanBeginAnother(ClusterSnapshot snapshot) => FindReady(snapshot).Any();

    /// <summary>Removes the moves that can begin.</summary>
    /// <exception cref="OperationFailedException">A node of such a move has failed or filled up while the move waited.</exception>
    public GroupMove[] Take(ClusterSnapshot snapshot)
    {
        GroupMove[] ready = [.. FindReady(snapshot)];
        IEnumerable<GroupMove> delayed = _begun.Count > 0 ? ready : [];
        if (
            delayed.Select(move => PlacementChanges.Refusal(snapshot, move.Group, move.To)).FirstOrDefault(why => why is not null) is
            { } why
        )
        {
            throw new OperationFailedException($"{why} The moves that have begun continue, and the balancer plans the others again.");
        }

        _waiting.RemoveAll(move => ready.Contains(move, ReferenceEqualityComparer.Instance));
        _begun.UnionWith(ready.Select(move => move.Group));
        return ready;
    }

    // No node, if the move needs no copy or its copy is complete.
    private static int[] NodesOfCopy(GroupObservation group, IEnumerable<int> placement) =>
        placement.Except(group.Members.Voters).ToArray() is [_, ..] receivers ? [group.Leader, .. receivers] : [];

    private IEnumerable<GroupMove> FindReady(ClusterSnapshot snapshot)
    {
        Dictionary<uint, GroupObservation> groups = snapshot.Groups.ToDictionary(group => group.Group);
        HashSet<int> busy = [.. snapshot.Groups.Where(HasBegun).SelectMany(group => NodesOfCopy(group, group.Placement))];
        foreach (GroupMove move in _waiting)
        {
            int[] nodes = groups.TryGetValue(move.Group, out GroupObservation? group) ? NodesOfCopy(group, move.To) : [];
            if (!busy.Overlaps(nodes))
            {
                busy.UnionWith(nodes);
                yield return move;
            }
        }
    }
}
