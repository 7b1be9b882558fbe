using Lattice.Core.Consensus;

namespace Lattice.Core.Replication;

/// <summary>
/// Distributes the leaders of the groups over the nodes: group g prefers the voter at position g modulo the number of voters.
/// Another leader transfers leadership once the preferred voter has been active and caught up for a while. So a restarted node
/// regains its groups, and no leader moves while the cluster is unstable. A node with a full disk receives no leadership. If an
/// operator chose a node, it is preferred for all of its groups. Otherwise a group with a placement prefers the first node of it.
/// </summary>
internal sealed class LeaderBalancer(uint group, ReplicaSettings settings, IReplicaContext context, ReplicaDiskSpace diskSpace)
{
    // A voter at most this many entries behind the leader's commit index counts as caught up, since a busy group always has new
    // entries. The leader sends the missing entries before the voter campaigns.
    private const ulong CaughtUpEntries = 256;

    private int _settledTicks;

    private int TicksBeforeMove => 6 * settings.ElectionTicks;

    public void Tick(RaftNode raft)
    {
        int preferred = Preferred(group, raft.Configuration, context);
        if (
            preferred == raft.Node
            || preferred == 0
            || raft.TransferTarget != 0
            || diskSpace.IsFull(preferred)
            || !IsCaughtUp(raft, preferred)
        )
        {
            _settledTicks = 0;
            return;
        }

        if (++_settledTicks >= TicksBeforeMove)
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
