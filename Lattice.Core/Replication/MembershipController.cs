using System.Collections.Immutable;
using Lattice.Core.Consensus;

namespace Lattice.Core.Replication;

/// <summary>
/// Adapts a group's members to its placement, or to the existing nodes if it has none. New replicas ask to join. The leader admits
/// them as learners, promotes them once they have caught up, and only then removes the members that are to leave. So a move never
/// reduces the number of copies, even if the leader's catalog is outdated.
/// </summary>
internal sealed class MembershipController(uint group, IReplicaContext context)
{
    // A learner at most this many entries behind the leader's commit index counts as caught up, since a busy group always has new
    // entries.
    private const ulong CaughtUpEntries = 256;

    private const int TicksBetweenJoins = 4;

    private long _ticksWithoutLeader;

    // Term and number of the transfers with which this leader has tried to leave the group.
    private (ulong Term, int Count) _transfers;

    private ImmutableArray<int> Placement => context.Catalog.NodesOf(group);

    /// <summary>Handles a replica's request to join the group.</summary>
    public void Join(RaftNode raft, Member member)
    {
        if (raft.Role == RaftRole.Leader && ChangeFor(raft.Configuration, member) is { } change)
        {
            // Rejected while another change is in progress; the replica repeats its request.
            raft.ProposeConfiguration(change, out _);
        }
    }

    /// <summary>Proposes the next change of the members. Called on the leader.</summary>
    public void TickAsLeader(RaftNode raft)
    {
        if (!TryPromote(raft) && Placement is { IsEmpty: false } nodes)
        {
            FollowPlacement(raft, nodes);
        }
    }

    /// <summary>Contacts the leader if this replica is to join or to leave the group. Called while there is no known leader.</summary>
    public void TickWithoutLeader(RaftNode raft)
    {
        if (
            Placement is { IsEmpty: false } nodes
            && (!nodes.Contains(raft.Node) || raft.Role is RaftRole.Recovering or RaftRole.Removed)
            && _ticksWithoutLeader++ % TicksBetweenJoins == 0
        )
        {
            raft.AskToJoin();
        }
    }

    /// <summary>Whether the leader has as many active voters as the placement has nodes, not counting one node.</summary>
    public bool IsCompleteWithout(RaftNode raft, int node) =>
        Placement is { IsEmpty: false } nodes
        && 1 + raft.Progress.Count(peer => peer.Node != node && peer.IsVoter && peer.RecentActive) >= nodes.Length;

    private ConfigurationChange? ChangeFor(Configuration members, Member joining)
    {
        ImmutableArray<int> nodes = Placement;
        if (members.IsMember(joining.Node) || (nodes.IsEmpty ? context.MayJoin(joining.Node) : nodes.Contains(joining.Node)))
        {
            return ConfigurationChange.NextStepToAdd(members, joining);
        }

        // A node deletes its replica only after the group has recorded it as removed.
        return nodes.IsEmpty ? null : ConfigurationChange.Remove(joining.Node);
    }

    private bool TryPromote(RaftNode raft)
    {
        if (raft.Configuration.Learners.IsEmpty)
        {
            return false;
        }

        foreach (PeerProgress peer in raft.Progress)
        {
            if (!peer.IsVoter && peer.State == ProgressState.Replicate && IsCaughtUp(raft, peer) && context.Catalog.IsOn(group, peer.Node))
            {
                raft.ProposeConfiguration(ConfigurationChange.Voter(peer.Node, peer.Incarnation), out _);
                return true;
            }
        }

        return false;
    }

    private void FollowPlacement(RaftNode raft, ImmutableArray<int> nodes)
    {
        Configuration members = raft.Configuration;
        if (members.Incarnations.Count == nodes.Length && nodes.All(members.IsMember))
        {
            return;
        }

        if (nodes.FirstOrDefault(members.Removed.Contains) is not 0 and var returning)
        {
            raft.ProposeConfiguration(ConfigurationChange.Readmit(returning), out _);
        }
        else if (members.Learners.Except(nodes) is [var learner, ..])
        {
            raft.ProposeConfiguration(ConfigurationChange.Remove(learner), out _);
        }
        else if (raft.TransferTarget == 0 && members.Voters.Except(nodes) is { IsEmpty: false } leaving && AreReady(raft, nodes))
        {
            if (nodes.Contains(raft.Node))
            {
                // Failed voters leave first. Otherwise they could become half of the remaining ones.
                int voter = raft
                    .Progress.Where(peer => leaving.Contains(peer.Node))
                    .OrderBy(peer => (peer.RecentActive, peer.Match))
                    .First()
                    .Node;
                raft.ProposeConfiguration(ConfigurationChange.Remove(voter), out _);
            }
            else
            {
                // Writes are rejected during a transfer. So a node that cannot lead, perhaps for a full disk, must not get every attempt.
                int attempt = _transfers.Term == raft.Term ? _transfers.Count : 0;
                _transfers = (raft.Term, attempt + 1);
                raft.TransferLeadership(nodes[attempt % nodes.Length]);
            }
        }
    }

    private static bool AreReady(RaftNode raft, ImmutableArray<int> nodes) =>
        nodes.All(node => node == raft.Node || raft.Progress.Any(peer => peer.Node == node && peer.IsVoter && IsCaughtUp(raft, peer)));

    private static bool IsCaughtUp(RaftNode raft, PeerProgress peer) =>
        peer.Incarnation != 0 && peer.RecentActive && peer.Match > 0 && peer.Match + CaughtUpEntries >= raft.Commit;
}
