using Lattice.Protocol.Peers;

namespace Lattice.Node.Operations;

/// <summary>Finds the full disks for which an operation would wait in vain.</summary>
internal static class FullDisks
{
    private const string Remedy =
        "'lattice status --verbose' shows the free space of each node. Enlarge the volume, remove old snapshots or run "
        + "'lattice admin compact-log N 1000', and repeat the command.";

    /// <summary>Changes of the cluster may use the reserve, so only a volume without any free space prevents them.</summary>
    /// <exception cref="OperationFailedException">The system group cannot commit a change.</exception>
    public static void RequireSpaceForChange(ClusterSnapshot snapshot)
    {
        IReadOnlyList<int> voters = snapshot.System.Members.Voters;
        int[] full = Find(snapshot, voters, static node => node.CannotWrite);

        // A full leader hands over only to a node that is above its reserve.
        bool hasSuccessor = Find(snapshot, voters, static node => node.UsableBytes > 0).Length > 0;
        if (PreventMajority(full, voters) || (full.Contains(snapshot.System.Leader) && !hasSuccessor))
        {
            throw new OperationFailedException(
                $"The disk of node {string.Join(", ", full)} is completely full, so the cluster cannot store the change. {Remedy}"
            );
        }
    }

    /// <exception cref="OperationFailedException">The node cannot store the data that it receives.</exception>
    public static void RequireSpaceOn(ClusterSnapshot snapshot, int node)
    {
        if (snapshot.Nodes.GetValueOrDefault(node) is { CannotWrite: true })
        {
            throw new OperationFailedException($"The disk of node {node} is completely full, so it cannot store its replicas. {Remedy}");
        }
    }

    /// <summary>Returns why a group on these nodes takes no records; null if it does.</summary>
    public static string? DescribeLackOfSpace(ClusterSnapshot snapshot, IReadOnlyList<int> nodes)
    {
        int[] full = Find(snapshot, nodes, static node => node.UsableBytes <= 0);
        return PreventMajority(full, nodes)
            ? $"The disk of node {string.Join(", ", full)} has less free space than [storage] reserve_mb, so no records can be copied "
                + $"there. {Remedy}"
            : null;
    }

    private static bool PreventMajority(int[] full, IReadOnlyList<int> voters) => full.Length > 0 && 2 * full.Length >= voters.Count;

    private static int[] Find(ClusterSnapshot snapshot, IEnumerable<int> nodes, Func<NodeMembership, bool> isWanted) =>
        [.. nodes.Where(id => snapshot.Nodes.TryGetValue(id, out NodeMembership? node) && isWanted(node))];
}
