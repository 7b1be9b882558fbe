using Lattice.Core.Consensus;

namespace Lattice.Core.Replication;

/// <summary>
/// Distributes the leaders of the groups over the nodes: group g prefers the voter at position g modulo the number of voters.
/// Another leader transfers leadership once the preferred voter has been active and caught up for a while. So a restarted node
/// regains its groups, and no leader moves while the cluster is unstable. A node with a full disk receives no leadership. If an
/// operator chose a node, it is preferred for all of its groups. Otherwise a group with a placement prefers the first node of it.
/// A leader whose log is stalled hands over to any voter that is ahead of it.
/// </summary>
internal sealed class LeaderBalancer(uint group, ReplicaSettings settings, IReplicaContext context, ReplicaDiskSpace diskSpace)
{
    // A voter at most this many entries behind the leader's commit index counts as caught up, since a busy group always has new
    // entries. The leader sends the missing entries before the voter campaigns.
    private const ulong CaughtUpEntries = 256;

    // Voters whose last heartbeat reply declined leadership.
    private readonly HashSet<int> _declining = [];
    private int _settledTicks;

    private int TicksBeforeMove => 6 * settings.ElectionTicks;

    /// <summary>Adds to heartbeat replies whether this node declines leadership.</summary>
    public Message Mark(Message message) =>
        message.Kind == MessageKind.HeartbeatReply && context.DeclinesLeadership ? message with { Reject = true } : message;

    public void OnHeartbeatReply(Message reply) => _ = reply.Reject ? _declining.Add(reply.From) : _declining.Remove(reply.From);

    public void Tick(RaftNode raft)
    {
        if (context.IsLogStalled && raft.Commit > raft.PersistedIndex && raft.TransferTarget == 0)
        {
            HandOver(raft);
        }

        int preferred = Preferred(group, raft.Configuration, context);
        if (preferred == raft.Node || preferred == 0 || raft.TransferTarget != 0 || !MayLead(preferred) || !IsCaughtUp(raft, preferred))
        {
            _settledTicks = 0;
            return;
        }

        if (++_settledTicks >= TicksBeforeMove && (preferred == context.PreferredLeader || !IsCopying(raft)))
        {
            _settledTicks = 0;
            raft.TransferLeadership(preferred);
        }
    }

    /// <summary>The preferred leader; 0: none at present.</summary>
    public static int Preferred(uint group, Configuration configuration, IReplicaContext context)
    {
        if (configuration.Voters.IsEmpty || configuration.IsJoint)
        {
            return 0;
        }

        int wanted = context.Catalog.PreferredLeaderOf(group, context.PreferredLeader);
        if (configuration.Voters.Contains(wanted))
        {
            return wanted;
        }

        return context.Catalog.NodesOf(group).IsEmpty ? LeaderDistribution.Of(group, configuration.Voters) : 0;
    }

    /// <summary>Another leader would begin the copy again.</summary>
    private bool IsCopying(RaftNode raft) =>
        raft.Progress.Any(peer => peer is { State: ProgressState.Snapshot, RecentActive: true } && !diskSpace.IsFull(peer.Node));

    private bool MayLead(int node) => !diskSpace.IsFull(node) && !_declining.Contains(node);

    /// <summary>The others have committed entries that this node cannot apply or answer before its own disk has them.</summary>
    private void HandOver(RaftNode raft)
    {
        PeerProgress heir = raft
            .Progress.Where(peer => peer is { IsVoter: true, RecentActive: true } && peer.Node != raft.Node && MayLead(peer.Node))
            .OrderByDescending(peer => peer.Match)
            .FirstOrDefault();
        if (heir.Match > raft.PersistedIndex)
        {
            raft.TransferLeadership(heir.Node);
        }
    }

    private static bool IsCaughtUp(RaftNode raft, int node)
    {
        foreach (PeerProgress peer in raft.Progress)
        {
            if (peer.Node == node)
            {
                return peer.RecentActive && peer.Match + CaughtUpEntries >= raft.Commit;
            }
        }

        return false;
    }
}
