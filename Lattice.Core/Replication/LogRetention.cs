using Lattice.Core.Consensus;
using Lattice.Core.Log;

namespace Lattice.Core.Replication;

/// <summary>For whom a node has space in its log.</summary>
internal enum LogRoom
{
    None,

    /// <summary>Members that receive entries or a snapshot now.</summary>
    ActiveMembers,

    AllMembers,
}

/// <summary>
/// Keeps the entries that other members lack: one whose next entry is gone needs a copy of the whole state. For an absent member they
/// stay while they are smaller than that copy. The leader's heartbeats tell the followers what to keep, since one of them may lead when
/// the member returns. Used by the replica's loop.
/// </summary>
internal sealed class LogRetention(ReplicaComponents components, ReplicaDiskSpace diskSpace, ReplicaCounters counters)
{
    private readonly RaftNode _raft = components.Raft;
    private readonly GroupLog _log = components.Log;

    // The last entry of the latest snapshot that this leader began to send to each node.
    private readonly Dictionary<int, ulong> _copied = [];

    // What the previous leader said. It stands for the members that this one has not heard yet.
    private ulong _inherited = components.Log.Compacted.Index;

    // The last entry that every member has, except those for which it is too late.
    private ulong _heldByAll = components.Log.Compacted.Index;

    private ulong _ledTerm;

    /// <summary>Adds the last entry that every member has to heartbeats.</summary>
    public Message Mark(Message message) => message.Kind == MessageKind.Heartbeat ? message with { LogTerm = _heldByAll } : message;

    public void OnHeartbeat(Message heartbeat)
    {
        if (heartbeat.Term >= _raft.Term)
        {
            _inherited = _heldByAll = heartbeat.LogTerm;
            _copied.Clear();
        }
    }

    /// <summary>Follows the progress of the members.</summary>
    public void TickAsLeader()
    {
        if (_ledTerm != _raft.Term)
        {
            // The previous leader may have been this replica.
            (_ledTerm, _inherited) = (_raft.Term, _heldByAll);
        }

        _heldByAll = Math.Min(_raft.PersistedIndex, HeldBy(_raft.Progress));
    }

    /// <summary>Drops the entries up to an index that is durable in the state, except those that are worth keeping for a member.</summary>
    public void Compact(ulong upTo, LogRoom room)
    {
        if (room != LogRoom.None)
        {
            upTo = Math.Min(upTo, HeldBy(_raft.Progress.Where(IsActive)));
        }

        if (room == LogRoom.AllMembers && _heldByAll >= _log.Compacted.Index)
        {
            _log.Compact(Math.Min(upTo, _heldByAll));

            // The log has a segment in any case.
            if (_log.Bytes <= Math.Max(counters.StateBytes, components.Wal.Options.SegmentBytes))
            {
                return;
            }
        }

        _log.Compact(upTo);
    }

    private bool IsActive(PeerProgress member) =>
        (member.State == ProgressState.Snapshot || member.RecentActive) && !diskSpace.IsFull(member.Node);

    /// <summary>The last entry that all these members have or are receiving. One that still waits for a copy needs no entries.</summary>
    private ulong HeldBy(IEnumerable<PeerProgress> members)
    {
        ulong held = ulong.MaxValue;
        foreach (PeerProgress member in members)
        {
            if (member.State == ProgressState.Snapshot)
            {
                _copied[member.Node] = member.Next - 1;
            }

            ulong reached = Math.Max(member.Match == 0 ? _inherited : member.Match, _copied.GetValueOrDefault(member.Node));
            held = reached >= _log.Compacted.Index ? Math.Min(held, reached) : held;
        }

        return held;
    }
}
