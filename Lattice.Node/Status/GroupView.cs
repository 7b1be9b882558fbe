using Lattice.Core.Consensus;
using Lattice.Core.Verification;

namespace Lattice.Node.Status;

/// <summary>Evaluated state of a group, derived from the replicas that answered.</summary>
public sealed record GroupView
{
    /// <summary>Maximum lag of a caught-up replica in entries. It is not zero because nodes report at different times.</summary>
    private const ulong CaughtUpWithin = 1000;

    public required uint Group { get; init; }

    /// <summary>Node id of the leader; 0: none.</summary>
    public required int Leader { get; init; }

    /// <summary>Voters according to the most up-to-date replica; empty: not bootstrapped.</summary>
    public required IReadOnlyList<int> Voters { get; init; }

    /// <summary>Nodes that are to store the group; empty: all nodes.</summary>
    public required IReadOnlyList<int> Placement { get; init; }

    /// <summary>Estimated size of the most up-to-date replica.</summary>
    public required long Bytes { get; init; }

    /// <summary>Voters and learners.</summary>
    public required IReadOnlySet<int> Members { get; init; }

    /// <summary>Voters that answered.</summary>
    public required int ReachableVoters { get; init; }

    /// <summary>Voters that answered and can vote.</summary>
    public required int AbleVoters { get; init; }

    /// <summary>Voters that answered and can vote again after their recovery.</summary>
    public required int RecoveringVoters { get; init; }

    /// <summary>Commit index of the leader; without a leader, the highest known one.</summary>
    public required ulong Commit { get; init; }

    /// <summary>Commit index of the leader a few seconds ago; 0: unknown.</summary>
    public required ulong EarlierCommit { get; init; }

    /// <summary>Reason why the leader serves no requests.</summary>
    public required GroupDoubt Doubt { get; init; }

    /// <summary>
    /// Whether the members have contact with a leader, although the leader or most voters did not answer. These are busy or have
    /// just failed.
    /// </summary>
    public required bool IsPartlySeen { get; init; }

    /// <summary>
    /// Whether the group has a majority. A leader steps down without one, so a group with a leader has a majority even if its
    /// voters were too busy to answer.
    /// </summary>
    public bool HasMajority => AbleVoters > Voters.Count / 2 || Leader != 0;

    /// <summary>Evaluates the replicas of a group.</summary>
    public static GroupView Of(uint group, IReadOnlyList<NodeStatus> reachable, IReadOnlyList<int>? placement = null)
    {
        List<(int Node, GroupStatus Replica)> replicas =
        [
            .. reachable.SelectMany(n => n.Groups.Where(g => g.Group == group).Select(g => (n.Node, g))),
        ];

        // A deposed leader that does not know its successor yet has the lower term.
        (int Node, GroupStatus Replica) leader = replicas
            .Where(r => r.Replica.RaftRole is RaftRole.Leader)
            .Where(r => r.Replica.State is not VerificationState.Diverged)
            .OrderByDescending(r => r.Replica.Term)
            .FirstOrDefault();
        GroupStatus? informed = leader.Replica
            ?? replicas.Select(r => r.Replica).OrderByDescending(r => (r.Term, r.Commit)).FirstOrDefault(r => r.Voters.Count > 0);
        IReadOnlyList<int> voters = informed?.Voters ?? [.. (placement ?? []).Order()];
        List<GroupStatus> answered = [.. replicas.Where(r => voters.Contains(r.Node)).Select(r => r.Replica)];
        int leads = leader.Replica is null ? SilentLeader(replicas, reachable) : leader.Node;
        int able = answered.Count(r =>
            r.RaftRole is RaftRole.Leader or RaftRole.Follower or RaftRole.Candidate or RaftRole.PreCandidate
            && r.State is not VerificationState.Diverged
        );
        return new GroupView
        {
            Group = group,
            Leader = leads,
            IsPartlySeen = leads != 0 && (leader.Replica is null || able <= voters.Count / 2),
            Voters = voters,
            Placement = placement ?? [],
            Bytes = informed?.StateBytes ?? 0,
            Members = new HashSet<int>([.. voters, .. informed?.Learners ?? []]),
            ReachableVoters = answered.Count,
            AbleVoters = able,
            RecoveringVoters = answered.Count(r => r.RaftRole is RaftRole.Recovering),
            Doubt =
                leader.Replica is not { Serves: false } silent ? GroupDoubt.None
                : silent.State is VerificationState.Unproven ? GroupDoubt.Unproven
                : GroupDoubt.Undecided,
            Commit = leader.Replica?.Commit ?? replicas.Select(r => r.Replica.Commit).DefaultIfEmpty().Max(),
            EarlierCommit = leader.Replica?.EarlierCommit ?? 0,
        };
    }

    /// <summary>
    /// Returns the leader that the replicas follow, although it did not answer; 0: none. If it answered and does not lead, it is
    /// being replaced.
    /// </summary>
    private static int SilentLeader(List<(int Node, GroupStatus Replica)> replicas, IReadOnlyList<NodeStatus> reachable) =>
        replicas
            .Where(r => r.Replica.Leader != 0 && reachable.All(n => n.Node != r.Replica.Leader))
            .OrderByDescending(r => r.Replica.Term)
            .Select(r => r.Replica.Leader)
            .FirstOrDefault();

    /// <summary>Whether the group relies on a node. It does not on one that it leaves, or that replaces a present voter.</summary>
    public bool Needs(int node) =>
        Placement.Count == 0 || (Placement.Contains(node) && (Voters.Contains(node) || Voters.Count < Placement.Count));

    /// <summary>Returns the number of committed entries that the replica has not applied.</summary>
    public ulong LagOf(GroupStatus? replica) => Commit > (replica?.Applied ?? 0) ? Commit - (replica?.Applied ?? 0) : 0;

    /// <summary>Whether the replica has applied the commit index of a few seconds ago, and lacks few newer entries.</summary>
    public bool IsCaughtUp(GroupStatus replica) => replica.Applied >= EarlierCommit && LagOf(replica) < CaughtUpWithin;
}

/// <summary>Reason why a group with a majority and a leader serves no requests.</summary>
public enum GroupDoubt
{
    /// <summary>The group serves requests.</summary>
    None,

    /// <summary>No other replica has confirmed the leader's state yet.</summary>
    Unproven,

    /// <summary>The replicas differ without a majority.</summary>
    Undecided,
}
