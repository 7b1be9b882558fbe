using Lattice.Core.Consensus;
using Lattice.Core.Log;
using Lattice.Core.State;
using Lattice.Core.Verification;

namespace Lattice.Core.Replication;

/// <summary>Publishes a replica's status to other threads, and reports to the node what has changed. Used by the replica's loop.</summary>
internal sealed class ReplicaReporter(
    ReplicaComponents components,
    IReplicaContext context,
    TimeProvider time,
    ReplicaInbox inbox,
    ReplicaCounters counters
)
{
    private readonly RaftNode _raft = components.Raft;
    private readonly GroupLog _log = components.Log;
    private readonly StateMachine _state = components.State;
    private readonly CommitHistory _commits = new(time);
    private ReplicaStatus? _status;
    private ulong _reportedIndex;
    private int _reportedLeader;
    private volatile bool _isQuiescent;

    /// <summary>The status as of the end of the last turn. Any thread.</summary>
    public ReplicaStatus Status => Volatile.Read(ref _status)!;

    /// <summary>Whether the group was idle at the end of the last turn. Any thread.</summary>
    public bool IsQuiescent => _isQuiescent;

    public void Tick()
    {
        _commits.Observe(_raft.Commit);
        counters.Ticked(_raft);
    }

    /// <summary>The ticks stop, with all members at the same entry.</summary>
    public void Settle() => _commits.Settle(_raft.Commit);

    /// <summary>Reports a new applied index.</summary>
    public void ReportApplied()
    {
        if (_state.Applied.Index != _reportedIndex)
        {
            _reportedIndex = _state.Applied.Index;
            context.StateChanged(components.Group, _state);
        }
    }

    /// <summary>Reports the end of a turn.</summary>
    public void ReportTurn(ReplicaStatus status)
    {
        counters.Observe(_raft);
        Publish(status);
        SetQuiescent(_raft.IsQuiescent && _state.Applied.Index == _raft.LastIndex);
        if (_raft.Leader != _reportedLeader)
        {
            _reportedLeader = _raft.Leader;
            if (_reportedLeader != 0)
            {
                counters.LeaderChanged();
            }

            context.Events.LeaderChanged(components.Group, _reportedLeader);
        }
    }

    public void Publish(ReplicaStatus status) => Volatile.Write(ref _status, status);

    public void SetQuiescent(bool now)
    {
        bool ends = _isQuiescent && !now;
        _isQuiescent = now;
        if (ends)
        {
            context.Events.QuiescenceEnded();
        }
    }

    public ReplicaStatus GetStatus(EntryApplier applier, ClientRequests requests, SnapshotInstallation installation, bool fenced) =>
        new()
        {
            Group = components.Group,
            Role = _raft.Role,
            Term = _raft.Term,
            Leader = _raft.Leader,
            SilentMembers =
                _raft.Leader != 0 ? [] : [.. _raft.RecoveryAnswers.Where(a => a.Kind == RecoveryAnswerKind.Silent).Select(a => a.Node)],
            NeedsDecision = _raft.RecoveryNeedsDecision,
            Commit = _raft.Commit,
            EarlierCommit = _commits.Earlier,
            Applied = _state.Applied,
            Revision = _state.Revision,
            FirstIndex = _log.FirstIndex,
            LastIndex = _log.LastIndex,
            LastTerm = _raft.LastPosition.Term,
            LogBytes = _log.Bytes,
            Configuration = _raft.Configuration,
            Slots = _state.Slots.Table,
            Digest = _state.Digest,
            AgreedIndex = applier.Exchange?.AgreedIndex ?? 0,
            Serves = !fenced && applier.MayServe,
            Verification = fenced ? VerificationState.Diverged : applier.Exchange?.State ?? VerificationState.Off,
            CopiedBytes = installation.CopiedBytes,
            WaitingWrites = requests.WaitingWrites,
            ClockAheadMs = requests.ClockAheadMs,
            DroppedMessages = inbox.DroppedMessages,
        };
}
