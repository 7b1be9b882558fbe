using Lattice.Core.Consensus;

namespace Lattice.Core.Tests.Consensus.Cluster;

/// <summary>
/// What the histories of nodes mean for one group: a recovery waits until its nodes have entered a new history, and messages stay within
/// a history. A replica with a replaced disk has none, like one from a backup of an earlier release, and takes that of its first leader.
/// </summary>
internal sealed class TestHistories
{
    private const ulong First = 2;

    private readonly Dictionary<Member, ulong> _ofReplicas = [];
    private readonly Dictionary<ulong, (ulong Parent, Member Candidate, LogPosition Last)> _branches = [];

    public IRecoveryGate GateOf(Member replica) => new Gate(this, replica);

    /// <summary>Whether the replica's history is an ancestor of the other one's. A node stops when it notices that.</summary>
    public bool IsEndedBy(Member replica, Member other) =>
        _ofReplicas.TryGetValue(replica, out ulong own) && AncestorsOf(IdOf(other)).Contains(own);

    /// <summary>Gives a leader the first history, unless it has one.</summary>
    public void Found(Member replica) => _ofReplicas.TryAdd(replica, First);

    /// <summary>Returns whether a message may pass.</summary>
    public bool Admit(Member sender, Member receiver, MessageKind kind)
    {
        if (kind is MessageKind.Append or MessageKind.SnapshotChunk && _ofReplicas.TryGetValue(sender, out ulong leading))
        {
            _ofReplicas.TryAdd(receiver, leading);
        }

        return IdOf(sender) == IdOf(receiver) || IdOf(sender) == 0 || IdOf(receiver) == 0;
    }

    private ulong IdOf(Member replica) => _ofReplicas.GetValueOrDefault(replica);

    private IEnumerable<ulong> AncestorsOf(ulong id) =>
        _branches.TryGetValue(id, out var branch) ? AncestorsOf(branch.Parent).Append(branch.Parent) : [];

    private bool Permits(RecoveryRequest recovery)
    {
        Member[] participants =
        [
            recovery.Candidate,
            .. recovery.Answers.Where(answer => answer.Incarnation != 0).Select(answer => new Member(answer.Node, answer.Incarnation)),
        ];
        ulong present = IdOf(recovery.Candidate);
        bool isBegunForIt =
            _branches.TryGetValue(present, out var last) && (last.Candidate, last.Last) == (recovery.Candidate, recovery.Last);
        if (isBegunForIt && Array.TrueForAll(participants, replica => IdOf(replica) == present))
        {
            return true;
        }

        ulong next = (2 * (ulong)_branches.Count) + 3;
        _branches[next] = (participants.Select(IdOf).FirstOrDefault(id => id != 0, First), recovery.Candidate, recovery.Last);
        Array.ForEach(participants, replica => _ofReplicas[replica] = next);
        return false;
    }

    private sealed class Gate(TestHistories all, Member replica) : IRecoveryGate
    {
        public ulong HistoryId => all.IdOf(replica);

        public bool Permits(uint group, RecoveryRequest recovery) => all.Permits(recovery);
    }
}
