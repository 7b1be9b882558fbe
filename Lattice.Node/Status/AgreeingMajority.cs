using Lattice.Core.Catalog;
using Lattice.Core.Consensus;
using Lattice.Core.Verification;

namespace Lattice.Node.Status;

/// <summary>Decides whether the other nodes can replace all data of a diverged node.</summary>
internal static class AgreeingMajority
{
    /// <summary>Returns the groups of a node in which no majority of the voters agrees and serves without it.</summary>
    public static IReadOnlyList<uint> FindGroupsWithout(ClusterStatus status, int node)
    {
        if (status.Placement is not { } placement)
        {
            // The node that answered is empty itself.
            return [SystemCatalog.Group];
        }

        NodeStatus[] others = [.. status.Nodes.Where(other => other.Reachable && other.Node != node)];
        ILookup<uint, int> agreeing = others
            .SelectMany(other => other.Groups.Where(Agrees).Select(replica => (replica.Group, other.Node)))
            .ToLookup(replica => replica.Group, replica => replica.Node);
        return
        [
            .. placement
                .Groups.Select(placed => GroupView.Of(placed.Group, others, placed.Nodes))
                .Prepend(GroupView.Of(SystemCatalog.Group, others))
                .Where(group => group.Placement.Count == 0 || group.Placement.Contains(node) || group.Members.Contains(node))
                .Where(group =>
                    group.Doubt != GroupDoubt.None
                    || !agreeing[group.Group].Contains(group.Leader)
                    || agreeing[group.Group].Count(group.Voters.Contains) <= group.Voters.Count / 2
                )
                .Select(group => group.Group),
        ];
    }

    private static bool Agrees(GroupStatus replica) =>
        replica is { State: VerificationState.Agrees, RaftRole: RaftRole.Leader or RaftRole.Follower };
}
