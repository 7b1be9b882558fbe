using Lattice.Core.Consensus;

namespace Lattice.Node.Status;

/// <summary>Results of a restore that no node can see by itself.</summary>
public static class RestoreProblems
{
    internal const string Remedy =
        "Restore all nodes from one file of 'lattice backup --cluster', or copy the records of each node's backup into a new cluster with "
        + "'lattice restore prefix', oldest first.";

    internal static string CannotJoin(int node) =>
        $"Node {node} cannot join: its data is of a history that the cluster left when it was restored or recovered. "
        + "Stop it, move its data directory aside, and start it again. Keep that directory: it may have the only copy of later writes.";

    /// <summary>A new cluster waits for all its peers.</summary>
    public static IEnumerable<string> FindAwaitedPeers(ClusterStatus status)
    {
        int[] silent = [.. status.Nodes.Where(n => !n.Reachable).Select(n => n.Node)];
        if (silent.Length > 0 && status.Nodes.FirstOrDefault(n => n.Reachable) is { } running)
        {
            yield return $"The running nodes have no data, and wait for node {string.Join(", ", silent)}, which may have some. Start it. "
                + $"Only for a new cluster, 'lattice admin transfer-leadership {running.Node}' lets a majority begin without it.";
        }
    }

    public static IEnumerable<string> Find(ClusterStatus status, List<VerifierReport> verifiers)
    {
        List<NodeStatus> nodes = [.. status.Nodes.Where(n => n.Reachable)];
        ILookup<uint, GroupStatus> groups = nodes.SelectMany(n => n.Groups).ToLookup(g => g.Group);
        return AbandonedHistories(nodes, groups, verifiers)
            .Concat(
                from placed in status.Placement?.Groups ?? []
                let replicas = groups[placed.Group].ToList()
                let needed = placed.Nodes.Count > 0 ? placed.Nodes.Count : (nodes.Count / 2) + 1
                where replicas.Count >= needed && nodes.Count == status.Nodes.Count
                where replicas.TrueForAll(g => g is { RaftRole: RaftRole.Recovering, LastIndex: 0 })
                select (placed.Slots > 0 ? $"No group serves {placed.Slots} slots" : "A group without slots cannot start")
                    + $": no node has data of group {placed.Group}. Its nodes were emptied, or restored from before they had it. {Remedy}"
            );
    }

    /// <summary>
    /// A replica that is no accepted member ignores a leader with an earlier term for ever. Nor can it follow one that lacks entries
    /// which it had committed seconds ago, or that has other ones in their place. An incident stays open for a while after its node was
    /// emptied.
    /// </summary>
    private static IEnumerable<string> AbandonedHistories(
        List<NodeStatus> nodes,
        ILookup<uint, GroupStatus> groups,
        List<VerifierReport> verifiers
    )
    {
        return nodes
            .Where(n =>
                n.Groups.Any(g =>
                    g.RaftRole is RaftRole.Recovering
                    && groups[g.Group].Where(l => l.RaftRole is RaftRole.Leader).MaxBy(l => l.Term) is { } leader
                    && (IsAhead(g, leader) || (g.LastIndex > 0 && Differs(n.Node, g.Group)))
                )
            )
            .Select(n => CannotJoin(n.Node));

        bool Differs(int node, uint group) =>
            verifiers
                .SelectMany(v => v.OpenIncidents)
                .Any(i => i.Kind == IncidentKind.Difference && i.Group == group && i.Nodes.Contains(node));

        static bool IsAhead(GroupStatus replica, GroupStatus leader) =>
            replica.Term > leader.Term ? StaysInLaterTerm(replica, leader) : replica.EarlierCommit > leader.LastIndex;

        // A leader enters the later term of a member that it accepts, even if that member does not know yet that it is one.
        static bool StaysInLaterTerm(GroupStatus replica, GroupStatus leader) =>
            replica.Leader == 0 && !leader.AcceptedIncarnations.Contains(replica.Incarnation);
    }
}
