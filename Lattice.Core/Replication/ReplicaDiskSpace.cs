using System.Collections.Immutable;
using Lattice.Core.Catalog;
using Lattice.Core.Commands;
using Lattice.Core.Consensus;
using Lattice.Protocol.Requests;

namespace Lattice.Core.Replication;

/// <summary>
/// Tracks which replicas of a group have free disk space. The leader learns it from their heartbeat replies. A leader without
/// free space transfers leadership to a voter that has some. If there is none, or those with free space are no majority, the
/// leader rejects writes, to preserve the remaining space.
/// </summary>
internal sealed class ReplicaDiskSpace(uint group, ReplicaSettings settings, IReplicaContext context)
{
    private readonly HashSet<int> _full = [];

    // A new leader knows nothing of the others' disks. If it guessed, full nodes would pass the leadership round forever.
    private readonly HashSet<int> _heard = [];

    // Voters that did not become leader after a transfer. They are tried again after a while.
    private readonly HashSet<int> _tried = [];
    private int _ticks;

    private int TicksBeforeRetry => 4 * settings.ElectionTicks;

    /// <summary>Adds this node's disk status to heartbeat replies.</summary>
    public Message Mark(Message message) =>
        message.Kind == MessageKind.HeartbeatReply && context.DiskFull ? message with { IsDiskFull = true } : message;

    public void OnHeartbeatReply(Message reply)
    {
        _heard.Add(reply.From);
        if (reply.IsDiskFull)
        {
            _full.Add(reply.From);
        }
        else
        {
            _full.Remove(reply.From);
        }
    }

    /// <summary>Whether the replica of another node reported a full disk.</summary>
    public bool IsFull(int node) => _full.Contains(node);

    /// <summary>
    /// Whether clients' writes must be rejected for lack of disk space. A leader with a full disk starts a leadership transfer,
    /// if possible.
    /// </summary>
    public bool MustRejectWrites(RaftNode raft)
    {
        if (!context.DiskFull)
        {
            return _full.Count > 0
                && !(
                    HasMajority(raft.Configuration.Voters)
                    && (!raft.Configuration.IsJoint || HasMajority(raft.Configuration.OutgoingVoters))
                );
        }

        if (raft.TransferTarget == 0 && Successor(raft) is var heir and not 0)
        {
            _tried.Add(heir);
            raft.TransferLeadership(heir);
        }

        return true;
    }

    /// <summary>Whether a batch is accepted although <see cref="MustRejectWrites"/>.</summary>
    public bool MayUseReserve(ReadOnlySpan<byte> batch)
    {
        var command = new ParsedCommand();
        bool hasSpaceForDeletions = group == SystemCatalog.Group || context.HasSpaceForDeletions;
        bool isAdmitted = WriteBatchReader.TryReadHeader(batch, out WriteBatchReader reader);
        for (int i = 0; isAdmitted && i < reader.Count; i++)
        {
            isAdmitted = reader.TryRead(command);
            foreach (ref readonly ParsedOperation operation in command.Operations)
            {
                ReadOnlySpan<byte> key = batch[operation.Key];
                bool isOfDeletion = DiskReserve.Admits(operation.Kind, key, batch[operation.Value].Length);
                isAdmitted &= IsOfOperator(key, reader.IsInternal) || (isOfDeletion && hasSpaceForDeletions);
            }
        }

        return isAdmitted && context.CanWrite;
    }

    /// <summary>Allows further transfers after a while. Called at every tick of a leader.</summary>
    public void Tick(RaftNode raft)
    {
        if (!context.DiskFull || (_tried.Count > 0 && raft.TransferTarget == 0 && ++_ticks >= TicksBeforeRetry))
        {
            _ticks = 0;
            _tried.Clear();
        }
    }

    /// <summary>Another replica leads, so the reported disk status is outdated.</summary>
    public void LeadershipLost()
    {
        _full.Clear();
        _heard.Clear();
        _tried.Clear();
        _ticks = 0;
    }

    /// <summary>Applications of version 0.2.0 may keep their grain states beside those of Lattice's own grains.</summary>
    private static bool IsOfApplication(ReadOnlySpan<byte> key) =>
        key.StartsWith("grains/"u8) && !key.StartsWith("grains/operations/"u8) && !key.StartsWith("grains/incidents/"u8);

    /// <summary>
    /// Whether an operator may need a record to get out. The system group has the members, tokens and operations. In a data group, a
    /// standby takes over with the pause, a backup needs the barrier, and a move is cancelled in the slot table, whose key is empty.
    /// </summary>
    private bool IsOfOperator(ReadOnlySpan<byte> key, bool isInternal) =>
        group == SystemCatalog.Group
            ? !IsOfApplication(key)
            : SystemKeys.KindOf(key) is SystemKind.Pause or SystemKind.Barrier || (key.IsEmpty && isInternal);

    private bool HasMajority(ImmutableSortedSet<int> voters)
    {
        int withRoom = 0;
        foreach (int voter in voters)
        {
            withRoom += _full.Contains(voter) ? 0 : 1;
        }

        return withRoom > voters.Count / 2;
    }

    /// <summary>The most advanced active voter with free disk space; 0: none.</summary>
    private int Successor(RaftNode raft)
    {
        int best = 0;
        ulong furthest = 0;
        foreach (PeerProgress peer in raft.Progress)
        {
            if (
                peer.Node != raft.Node
                && peer.IsVoter
                && peer.RecentActive
                && peer.Match >= furthest
                && _heard.Contains(peer.Node)
                && !_full.Contains(peer.Node)
                && !_tried.Contains(peer.Node)
            )
            {
                (best, furthest) = (peer.Node, peer.Match);
            }
        }

        return best;
    }
}
