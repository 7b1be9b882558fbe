using Lattice.Core.Catalog;

namespace Lattice.Silo.Status;

/// <summary>
/// Formats the quorum state of a cluster as one line. The line begins with <c>Quorum</c> only if the cluster has a quorum.
/// </summary>
public static class MajorityText
{
    public static string Of(ClusterView view) =>
        view switch
        {
            { Health: ClusterHealth.Unknown } => $"No answer in time: whether a majority of the {view.Voters} nodes runs is not known",
            { RefusingNodes: > 0 } => $"No node runs: {view.RefusingNodes}/{view.Voters} refuse connections",
            { HasMajority: true } when 2 * view.AbleVoters <= view.Voters =>
                $"Quorum: has a leader; {view.AbleVoters}/{view.Voters} answered in time",
            { HasMajority: true } => $"Quorum: {view.AbleVoters}/{view.Voters}",
            { IsBootstrapped: false, ReachableVoters: 0 } => $"No node answers: {Reachable(view)}",
            { IsBootstrapped: false } => $"Not bootstrapped yet: {Reachable(view)}",
            { GroupsWithoutMajority: [_, ..], RecoveringVoters: > 0 } =>
                $"Majority recovering: {Reachable(view)}, {view.AbleVoters} can vote",
            { GroupsWithoutMajority: [_, ..] groups } when 2 * view.ReachableVoters <= view.Voters => $"Majority lost: {Reachable(view)}"
                + (groups.Contains(SystemCatalog.Group) ? "" : $", in group {string.Join(", ", groups)}"),
            { GroupsWithoutMajority: [_, ..] groups } =>
                $"Majority lost in group {string.Join(", ", groups)}: {Reachable(view)}, {view.AbleVoters} can vote",
            { GroupsWithoutLeader: [], GroupsUndecided: [_, ..] groups } =>
                $"Undecided in group {string.Join(", ", groups)}: {Reachable(view)}",
            { GroupsWithoutLeader: [], GroupsUnproven: [_, ..] groups } =>
                $"Unproven in group {string.Join(", ", groups)}: {Reachable(view)}",
            { GroupsWithoutLeader: [], DataGroups: 0 } => $"Not bootstrapped yet: {Reachable(view)}",
            _ => $"No leader in group {string.Join(", ", view.GroupsWithoutLeader)}: {Reachable(view)}",
        };

    private static string Reachable(ClusterView view) => $"{view.ReachableVoters}/{view.Voters} reachable";
}
