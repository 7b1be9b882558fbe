using Lattice.Core.Commands;
using Lattice.Core.Consensus;
using Lattice.Core.State;
using Lattice.Core.Telemetry;
using Lattice.Core.Tracing;
using Lattice.Core.Verification;
using Lattice.Core.Wire;

namespace Lattice.Core.Replication;

/// <summary>
/// Handles a replica's writes and queries from its inbox to their responses. Proposes writes, requests read indexes, and rejects
/// requests that the replica cannot serve. Used by the replica's loop.
/// </summary>
internal sealed class ClientRequests
{
    // Messages take time, so a smaller difference from the wall clock does not indicate a wrong clock.
    private const ulong ClockToleranceMs = 1_000;
    private const ulong MaxClockIntervalMs = 60_000;

    private readonly RaftNode _raft;
    private readonly StateMachine _state;
    private readonly IReplicaContext _context;
    private readonly ReplicaInbox _inbox;
    private readonly WriteQueue _writes;
    private readonly QueryQueue _queries;
    private readonly KeyReservations _reservations;
    private readonly HistoryRetention _retention;
    private readonly WatchQueue _watches;
    private readonly ReplicaDiskSpace _diskSpace;
    private readonly ReplicaTrace _trace;
    private readonly ReplicaCounters _counters;
    private readonly SessionIdleTracker _sessionIdle;
    private readonly GroupClock _clock;
    private readonly PauseGate _pause;

    // Removed bytes of the state when this leader proposed an entry for expired records; null: none is under way.
    private long? _expiringFrom;

    public ClientRequests(
        ReplicaComponents components,
        ReplicaSettings settings,
        TimeProvider time,
        IReplicaContext context,
        ReplicaInbox inbox,
        ReplicaDiskSpace diskSpace,
        ReplicaTrace trace,
        ReplicaCounters counters
    )
    {
        (_raft, _state) = (components.Raft, components.State);
        _context = context;
        _inbox = inbox;
        _diskSpace = diskSpace;
        _trace = trace;
        _counters = counters;
        _writes = new WriteQueue(settings, _state.Limits, inbox, time, components.Timings);
        _retention = new HistoryRetention(_state, settings, context, time);
        _watches = new WatchQueue(_state, _retention, context, time);
        _reservations = new KeyReservations(_state, time);
        _queries = new QueryQueue(settings, inbox, time, _watches, new WaitingPages(_state, _reservations, time));
        _sessionIdle = new SessionIdleTracker(_state.Limits.SessionTimeout, time);
        _clock = new GroupClock(time);
        _pause = new PauseGate(_state, context);
    }

    /// <summary>Writes that are not in an entry yet.</summary>
    public int WaitingWrites => _writes.WaitingCount;

    /// <summary>Timestamp until which the oldest waiting write may wait for others; the maximum value if none waits.</summary>
    public long Deadline => _writes.Deadline;

    // Only set if a session can be removed, so that few entries carry it.
    private ulong IdleSince => _state.OldestActivity <= _sessionIdle.Since ? _sessionIdle.Since : 0;

    /// <summary>How far the group's clock is ahead of the wall clock, in milliseconds.</summary>
    public ulong ClockAheadMs { get; private set; }

    /// <summary>Whether new requests are rejected.</summary>
    public bool IsStopped { get; private set; }

    /// <summary>Whether queries are ready for the next turn.</summary>
    public bool HasReadyQueries => _queries.HasReady;

    /// <summary>Whether no request is pending, and the group's clock follows the wall clock.</summary>
    public bool IsIdle =>
        !IsStopped && _watches.IsEmpty && _inbox is { PendingWrites: 0, PendingQueries: 0 } && ClockAheadMs <= ClockToleranceMs;

    /// <summary>Starts a turn of the group. Its time for queries is limited to some milliseconds.</summary>
    public void BeginTurn() => _queries.BeginTurn();

    /// <summary>Handles a write or a query from the inbox.</summary>
    public void Take(ReplicaInput input, EntryApplier applier)
    {
        switch (input.Kind)
        {
            case ReplicaInputKind.Write when IsStopped:
                _inbox.WriteDone(input.Payload.Length);
                input.Completed!(Outcome.Failed(OutcomeKind.ShuttingDown));
                break;
            case ReplicaInputKind.Write when _raft.Role == RaftRole.Leader && _state.SystemRecords.Locked.ExceedsShare(input.Payload.Span):
                _inbox.WriteDone(input.Payload.Length);
                Refused(1, RefusalCause.Overloaded);
                input.Completed!(Outcome.Failed(OutcomeKind.Overloaded, _raft.Leader));
                break;
            case ReplicaInputKind.Write when _raft.Role == RaftRole.Leader && _reservations.Admit(input.Payload) is { } thinned:
                TakeThinned(input, thinned);
                break;
            case ReplicaInputKind.Write:
                _writes.Add(input.Payload, input.Completed!, input.Caller);
                break;
            case ReplicaInputKind.Query when IsStopped:
            case ReplicaInputKind.LocalQuery when IsStopped:
                _inbox.QueryDone();
                input.Completed!(Outcome.Failed(OutcomeKind.ShuttingDown));
                break;
            case ReplicaInputKind.Query when _pause.RefusesRead(input.Payload.Span):
            case ReplicaInputKind.LocalQuery when _pause.RefusesRead(input.Payload.Span):
                _inbox.QueryDone();
                input.Completed!(Outcome.Failed(OutcomeKind.NotLeader));
                break;
            case ReplicaInputKind.Query:
                _queries.Add(input.Payload, input.Completed!);
                break;
            case ReplicaInputKind.LocalQuery when applier.MayServe:
                _queries.AddLocal(input.Payload, input.Completed!);
                break;
            case ReplicaInputKind.LocalQuery:
                _inbox.QueryDone();
                input.Completed!(Outcome.Failed(applier.IsDisputed ? OutcomeKind.Diverged : OutcomeKind.NotLeader, _raft.Leader));
                break;
            default:
                throw new InvalidOperationException($"A replica's inbox held an input of unknown kind {input.Kind}.");
        }
    }

    /// <summary>Proposes writes and requests read indexes when they are due. Rejects requests that cannot be served.</summary>
    public void Propose(EntryApplier applier)
    {
        if (!applier.MayServe)
        {
            if (applier.Exchange!.State == VerificationState.NoMajority)
            {
                _writes.RefuseWaiting(OutcomeKind.Diverged, _raft.Leader);
                _queries.RefuseAll(OutcomeKind.Diverged);
            }

            return;
        }

        if (_raft.Role != RaftRole.Leader)
        {
            Refused(_writes.WaitingCount, RefusalCause.NotLeader);
            _writes.RefuseWaiting(OutcomeKind.NotLeader, _raft.Leader);
        }
        else if (_diskSpace.MustRejectWrites(_raft))
        {
            // During a leadership transfer, clients should look for the new leader instead of failing.
            bool isLeaving = _raft.TransferTarget != 0;
            int waiting = _writes.WaitingCount;
            _writes.RefuseWaiting(
                isLeaving ? OutcomeKind.NotLeader : OutcomeKind.DiskFull,
                _raft.Leader,
                except: isLeaving ? null : _diskSpace.MayUseReserve
            );
            Refused(waiting - _writes.WaitingCount, isLeaving ? RefusalCause.NotLeader : RefusalCause.DiskFull);
        }

        if (_pause.HoldsWrites)
        {
            _writes.RefuseWaiting(OutcomeKind.NotLeader, leader: 0, except: _pause.Admits);
        }

        if (_writes.WaitingCount > 0)
        {
            Refused(_writes.Propose(_raft, Stamp(), _context.Level, IdleSince), RefusalCause.Overloaded);
        }
        else if (_expiringFrom is { } before && _raft.AppliedIndex == _raft.LastIndex)
        {
            // An entry removes a limited number of records, so the next one follows at once. Records that are locked or move remain.
            _expiringFrom = null;
            if (_state.NextExpiryMs <= _state.ClockMs && _state.RemovedBytes > before && !IsStopped)
            {
                ExpireRecords();
            }
        }

        _queries.Ask(_raft, _state.Applied, applier.ComparedIndex);
    }

    /// <summary>Entries are durable on this replica.</summary>
    public void Durable(LogPosition upTo) => _writes.Durable(upTo);

    /// <summary>Entries are committed.</summary>
    public void Committed(IReadOnlyList<Entry> entries) => _writes.Committed(entries);

    /// <summary>Completes the writes of an applied entry. They may have been proposed before a pause, or before a freeze.</summary>
    public void Applied(AppliedEntry entry, ApplyTimes times) =>
        _writes.Applied(entry, _raft.Leader, times, acknowledges: _pause.HoldsWrites ? _pause.Admits : null);

    /// <summary>Executes the queries whose read index has been applied.</summary>
    public void Answer(EntryApplier applier)
    {
        if (_pause.HasJustBegun())
        {
            _queries.RefuseAll(OutcomeKind.NotLeader);
        }

        if (applier.MayServe)
        {
            _queries.Answer(_state, _raft.Leader, applier.ComparedIndex, _raft.Role == RaftRole.Leader);
            applier.Exchange?.Request(_queries.AwaitedIndex, _raft.Configuration);
        }
    }

    /// <summary>Adds the confirmed read indexes, then executes the queries whose read index has been applied.</summary>
    public void Answer(IReadOnlyList<ReadState> confirmed, EntryApplier applier)
    {
        for (int i = 0; i < confirmed.Count; i++)
        {
            _queries.Confirm(confirmed[i], _raft.Leader);
        }

        Answer(applier);
    }

    /// <inheritdoc cref="WriteQueue.Hold"/>
    public void HoldWrites(int ticks) => _writes.Hold(ticks);

    public void Tick()
    {
        _writes.Tick();
        _reservations.Tick();
        _state.Records.Prefetched.Tick();
        _queries.Tick(_raft.Leader);
    }

    /// <summary>Ends waits for changes. A leader also deletes old changes.</summary>
    public void TickWatches(EntryApplier applier)
    {
        if (!applier.MayServe)
        {
            _watches.RefuseAll(OutcomeKind.NotLeader);
        }
        else if (!_watches.IsEmpty)
        {
            _watches.Tick(_raft.Leader);
        }

        _retention.Tick(applier.MayServe && _raft.Role == RaftRole.Leader && !IsStopped);
        _counters.Watched(_watches.Watchers, _state.SystemRecords.History.Bytes);
    }

    public void UpdateClocks()
    {
        _sessionIdle.Tick(_state.Applied.Index);
        _clock.MoveTo(_state.ClockMs);
        ulong calendarMs = _context.CalendarMs(_raft.Configuration.Voters);
        ClockAheadMs = Math.Max(_clock.NowMs, calendarMs) - calendarMs;
    }

    /// <summary>The ticks stop. The sessions are idle from now on.</summary>
    public void Settle() => _sessionIdle.Mark(_state.Applied.Index);

    /// <summary>Records expire when the state's clock advances. In an idle group, the leader advances it with empty entries.</summary>
    public void ExpireRecords()
    {
        ulong now = Stamp();
        if (
            _state.NextExpiryMs is { } next
            && (next <= now || MustPersistClock(now))
            && !_pause.IsPaused
            && _writes.WaitingCount == 0
            && _raft.AppliedIndex == _raft.LastIndex
        )
        {
            _raft.Propose(EntryPayload.Encode(now, [], _context.Level, IdleSince), out _);
            _expiringFrom = _state.RemovedBytes;
        }
    }

    /// <summary>Rejects the writes, so that clients look for the new leader.</summary>
    public void LeadershipLost() => _writes.LeadershipLost(_raft.Leader);

    /// <summary>Rejects all requests, so that clients look for another replica.</summary>
    public void RejectAll()
    {
        _writes.LeadershipLost(_raft.Leader);
        _queries.RefuseAll(OutcomeKind.NotLeader);
    }

    /// <summary>Rejects all waiting and new requests.</summary>
    public void Stop()
    {
        IsStopped = true;
        _writes.LeadershipLost(0);
        _queries.RefuseAll(OutcomeKind.ShuttingDown);
    }

    private void TakeThinned(ReplicaInput write, ThinnedBatch thinned)
    {
        if (thinned.IsEmpty)
        {
            _inbox.WriteDone(write.Payload.Length);
            Complete(new Outcome(OutcomeKind.Done, default, _raft.Leader));
            return;
        }

        _inbox.WriteShortened(write.Payload.Length - thinned.Rest.Length);
        _writes.Add(thinned.Rest, Complete, write.Caller);

        void Complete(Outcome rest) =>
            write.Completed!(rest.Kind == OutcomeKind.Done ? rest with { Result = thinned.Complete(rest.Result) } : rest);
    }

    private ulong Stamp()
    {
        _clock.MoveTo(_state.ClockMs);
        _clock.MoveTo(_context.CalendarMs(_raft.Configuration.Voters));
        return _clock.NowMs;
    }

    /// <summary>
    /// After a restart, a node knows a clock ahead of the wall clock only from the last entry. The time since that entry would
    /// extend all times to live. So the leader writes the clock at least once per <see cref="MaxClockIntervalMs"/>.
    /// </summary>
    private bool MustPersistClock(ulong now) => ClockAheadMs > ClockToleranceMs && now - _state.ClockMs >= MaxClockIntervalMs;

    private void Refused(int count, RefusalCause cause)
    {
        _trace.WritesRejected(count, cause);
        _counters.WritesRefused(count);
    }
}
