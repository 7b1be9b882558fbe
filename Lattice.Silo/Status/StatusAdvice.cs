using Lattice.Grains;

namespace Lattice.Silo.Status;

/// <summary>What to do about a cluster whose state is visible, but whose next step is not. It does not change the health.</summary>
public static class StatusAdvice
{
    public static IEnumerable<string> Of(ClusterView view)
    {
        if (view is { HasMajority: true, Voters: 1 })
        {
            yield return "Only one node has a vote and a copy of the writes, so the loss of its disk loses them. "
                + "For more copies, start the missing nodes, or use 'lattice admin add-node'.";
        }

        if (view.GroupsWithoutMajority.Count > 0 && view.Nodes.Any(HasLostItsVote) && view.Nodes.Any(CanVote))
        {
            yield return "A node that is still receiving its data has no vote, so the others are too few. "
                + "Start the missing nodes. If one of them has diverged, keep its data, and do not clear the divergence yet. "
                + "Only in that case, force an election for a node that has not diverged: 'lattice admin transfer-leadership N'.";
        }

        foreach (NodeStatus node in view.Nodes.Select(node => node.Status).Where(IsFullDespiteFreeSpace))
        {
            yield return $"The volume of node {node.Node} refuses writes although it has free space. "
                + "Check its inodes with 'df -i', and the quota of the node's user.";
        }
    }

    public static bool IsFullDespiteFreeSpace(NodeStatus node) => node.HasNoRoom && node.FreeBytes > 2 * node.ReserveBytes;

    private static bool HasLostItsVote(NodeView node) =>
        node is { IsMember: true, Status.Reachable: true } && (node.GroupsWithoutVote.Count > 0 || node.Role == NodeRole.Recovering);

    private static bool CanVote(NodeView node) => node is { IsMember: true, Status.Reachable: true } && !HasLostItsVote(node);
}
