using Lattice.Core.Consensus;

namespace Lattice.Core.Replication;

/// <summary>
/// Transfers a replica's leadership before its node stops. Nodes that stop at the same time transfer groups to each other, and
/// some no longer respond. So each voter is tried only once, the most advanced first. Afterwards the group elects a leader on its
/// own.
/// </summary>
internal sealed class LeadershipHandover(Replica replica)
{
    private readonly HashSet<int> _tried = [];
    private volatile bool _finished;

    /// <summary>Whether the transfer has ended, as of the last <see cref="Advance"/>.</summary>
    public bool IsFinished => _finished;

    /// <summary>Checks the replica's role in its loop, and tries the next voter. Thread-safe.</summary>
    public void Advance() => replica.Do(Step, ifRetired: () => _finished = true);

    private void Step(ReplicaLoop self) =>
        _finished = self.Raft.Role switch
        {
            RaftRole.Leader when self.Raft.TransferTarget != 0 => false,
            RaftRole.Leader => !TryNext(self.Raft),

            // Another stopping node is transferring its leadership to this one, which has to transfer it again.
            RaftRole.Candidate => false,
            _ => true,
        };

    private bool TryNext(RaftNode raft)
    {
        int best = 0;
        ulong furthest = 0;
        foreach (PeerProgress peer in raft.Progress)
        {
            if (peer.Node != raft.Node && peer.IsVoter && peer.RecentActive && peer.Match >= furthest && !_tried.Contains(peer.Node))
            {
                (best, furthest) = (peer.Node, peer.Match);
            }
        }

        if (best == 0)
        {
            return false;
        }

        _tried.Add(best);
        raft.TransferLeadership(best);
        return true;
    }
}
