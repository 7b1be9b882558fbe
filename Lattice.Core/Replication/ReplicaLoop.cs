using Lattice.Core.Consensus;
using Lattice.Core.Divergences;
using Lattice.Core.Log;
using Lattice.Core.State;
using Lattice.Core.Telemetry;
using Lattice.Core.Verification;

namespace Lattice.Core.Replication;

/// <summary>
/// The work of one Raft group on one node: Raft, its log and its state machine. Calls never overlap, so nothing in here needs a lock.
/// There are no threads and no clocks in here either, so the simulator drives the code that runs in production.
/// </summary>
internal sealed class ReplicaLoop : IDisposable
{
    // Bounds a turn, so that the groups of a thread alternate.
    private const int MaxRoundsPerTurn = 64;

    private readonly ReplicaInbox _inbox;
    private readonly InputGate _gate;
    private readonly IReplicaContext _context;
    private readonly ReplicaTrace _trace;
    private readonly ReplicaDiskSpace _diskSpace;
    private readonly ClientRequests _requests;
    private readonly LogAppender _appender;
    private readonly LogRetention _retention;
    private readonly MessageSender _sender;
    private readonly EntryApplier _applier;
    private readonly SnapshotInstallation _installation;
    private readonly MembershipController _membership;
    private readonly InboxReader _inputs;
    private readonly WriteTimings.Group? _timings;
    private readonly TimeProvider _time;
    private readonly Hibernation _hibernation;
    private readonly ReplicaReporter _reporter;

    private RaftRole _lastRole;
    private bool _mayExecuteAhead;
    private volatile bool _closed;

    public ReplicaLoop(
        ReplicaComponents components,
        ReplicaSettings settings,
        TimeProvider time,
        IReplicaTransport transport,
        IReplicaContext context,
        ReplicaInbox inbox,
        InputGate gate,
        CopyWork copies
    )
    {
        (Group, Node, Incarnation) = (components.Group, components.Node, components.Incarnation);
        (Raft, Log, State) = (components.Raft, components.Log, components.State);
        (_inbox, _gate, _context, _time, _timings) = (inbox, gate, context, time, components.Timings);
        _trace = new ReplicaTrace(components.Trace, components.Group);
        _diskSpace = new ReplicaDiskSpace(Group, settings, context);
        _retention = new LogRetention(components, _diskSpace, Counters);
        _membership = new MembershipController(Group, context);
        var balancer = new LeaderBalancer(components.Group, settings, context, _diskSpace);
        _sender = new MessageSender(components, settings, time, transport, _diskSpace, _retention, balancer, _membership, _trace, copies);
        _appender = new LogAppender(components, time);
        _requests = new ClientRequests(components, settings, time, context, inbox, _diskSpace, _trace, Counters);
        _applier = new EntryApplier(components, settings, context, time, _trace, Counters, _sender.SendOutsideRaft, _requests);
        _reporter = new ReplicaReporter(components, context, time, inbox, Counters);
        _installation = new SnapshotInstallation(
            components,
            settings,
            context,
            copies,
            _applier,
            _appender,
            _reporter,
            _trace,
            _sender.SendOutsideRaft
        );
        _trace.Opened(Raft);
        _reporter.Publish(GetStatus());
        var handler = new InputHandler(
            Raft,
            context,
            _trace,
            _diskSpace,
            _retention,
            balancer,
            _membership,
            _requests,
            _sender,
            _applier,
            _installation,
            _reporter
        );
        var clock = new TickClock(settings, time);
        var idle = new IdleCheck(components, context, _requests, _applier, _sender, _reporter);
        _hibernation = new Hibernation(Raft, settings, time, clock, idle);
        _inputs = new InboxReader(gate, settings, clock, handler, _hibernation, _trace);
    }

    public uint Group { get; }

    public int Node { get; }

    public ulong Incarnation { get; }

    public RaftNode Raft { get; }

    public GroupLog Log { get; }

    public StateMachine State { get; }

    /// <summary>Any thread.</summary>
    public ReplicaCounters Counters { get; } = new();

    /// <summary>The status as of the end of the last turn. Any thread.</summary>
    public ReplicaStatus Status => _reporter.Status;

    /// <summary>Whether the group was idle at the end of the last turn. Any thread.</summary>
    public bool IsQuiescent => _reporter.IsQuiescent;

    /// <summary>Whether <see cref="Shutdown"/> was called. Any thread.</summary>
    public bool IsClosed => _closed;

    /// <summary>Whether a check has failed, so that the replica serves, persists and sends nothing.</summary>
    public bool IsFenced { get; private set; }

    /// <summary>Whether the replica has ended for good. Its log and state may be deleted at any time.</summary>
    public bool IsRetired { get; private set; }

    /// <inheritdoc cref="DurabilityQueue.AwaitedSequence"/>
    public long? AwaitedSequence => _appender.AwaitedSequence;

    /// <inheritdoc cref="Hibernation.Watch"/>
    public HibernationWatch? Watch => _hibernation.Watch;

    /// <summary>When the next turn is due at the latest, as a timestamp of the time provider.</summary>
    public long WakeAt => _applier.MayServe ? _requests.Deadline : long.MaxValue;

    /// <summary>Whether the replica waits for an installed snapshot to become durable, and does nothing else meanwhile.</summary>
    public bool IsSuspended => _installation.IsUnfinished;

    /// <summary>The comparison with other replicas; null: it is switched off.</summary>
    public DigestExchange? Exchange => _applier.Exchange;

    /// <inheritdoc cref="EntryApplier.ComparedIndex"/>
    public ulong ComparedIndex => _applier.ComparedIndex;

    /// <summary>Recent effects of entries; null: nothing is compared.</summary>
    public RecentWrites? RecentWrites => _applier.RecentWrites;

    /// <summary>Faults that an operator injects.</summary>
    public FaultInjection Faults => _applier.Faults;

    /// <summary>Gives the group a turn.</summary>
    /// <param name="isShared">Whether other groups get their turns too before the thread sends the messages of all.</param>
    /// <returns>Whether another turn is due at once.</returns>
    public bool Run(bool isShared = false)
    {
        _mayExecuteAhead = false;
        if (_context.HasHistoryEnded && !IsRetired)
        {
            Abandon();
        }

        if (IsFenced || IsRetired)
        {
            _inputs.RejectInputs(this);
            return false;
        }

        try
        {
            bool more = RunTurn(isShared);
            if (!IsSuspended)
            {
                Raft.Monitor.ObserveState(State.Applied, State.ClockMs);
            }

            return more;
        }
        catch (Exception e) when (e is StateDivergenceException or InvariantViolationException)
        {
            Fence(e);
            return false;
        }
    }

    /// <summary>Executes a leader's next entry while disks and followers write it. Called after a turn, when its messages left.</summary>
    public void ExecuteAhead()
    {
        try
        {
            if (_mayExecuteAhead && !IsFenced && !IsRetired && _applier.NextAhead() is { } next)
            {
                _applier.ExecuteAhead(next);
            }
        }
        catch (Exception e) when (e is StateDivergenceException or InvariantViolationException)
        {
            Fence(e);
        }
    }

    /// <summary>Enqueues a write from within the loop.</summary>
    public void Write(ReadOnlyMemory<byte> batch, Action<Outcome> completed)
    {
        if (!_inbox.TryPutWrite(batch, completed, caller: null))
        {
            completed(Outcome.Failed(OutcomeKind.Overloaded, Raft.Leader));
        }
    }

    /// <inheritdoc cref="WriteQueue.Hold"/>
    public void HoldWrites(int ticks) => _requests.HoldWrites(ticks);

    /// <summary>Drops log entries up to an index that the state has made durable.</summary>
    public void Compact(ulong upTo, LogRoom room = LogRoom.None) => _retention.Compact(Math.Min(upTo, State.Applied.Index), room);

    /// <summary>Transfers leadership to a voter, unless that one reported too little free space.</summary>
    public void TransferLeadership(int to)
    {
        if (!_diskSpace.IsFull(to))
        {
            Raft.TransferLeadership(to);
        }
    }

    /// <summary>Answers all waiting requests. Later ones are rejected at once.</summary>
    public void Shutdown()
    {
        _closed = true;
        _gate.Open();
        _requests.Stop();
        _appender.Close();
    }

    /// <summary>Ends the replica, so that its data can be deleted. Called between two turns.</summary>
    public void Retire()
    {
        _appender.Close();
        Abandon();
    }

    /// <summary>Ends the replica without writing anything.</summary>
    public void Abandon()
    {
        _closed = true;
        _requests.Stop();
        Dispose();
        IsRetired = true;
    }

    /// <summary>Answers requests that came while the replica was shut down, after its last turn.</summary>
    public void RejectPending()
    {
        _gate.Open();
        while (_gate.TryTake(out ReplicaInput input))
        {
            if (input.Completed is not null)
            {
                _requests.Take(input, _applier);
            }
        }
    }

    public void Dispose()
    {
        _sender.Dispose();
        _installation.Dispose();
    }

    /// <summary>
    /// One turn of the group. The order keeps every promise: a vote or an acknowledgement leaves only after what it promises is durable.
    /// <list type="number">
    /// <item>Take inputs: ticks, messages of peers and requests of clients step Raft.</item>
    /// <item>Release what the log has flushed: Raft counts it, and the messages that waited for it leave.</item>
    /// <item>Propose the waiting writes as one entry, and ask for read indexes.</item>
    /// <item>Append new entries, term and vote to the log, which a thread of its own flushes.</item>
    /// <item>Send messages that need not wait for the disk; followers write while this node does.</item>
    /// <item>Apply committed entries, and answer the writes in them.</item>
    /// <item>Answer reads whose read index is applied.</item>
    /// </list>
    /// Steps 2 to 7 repeat until Raft has nothing more to do.
    /// </summary>
    private bool RunTurn(bool isShared)
    {
        _requests.BeginTurn();
        bool more = _inputs.TakeInputs(this); // 1
        if (IsSuspended)
        {
            _requests.RejectAll();
            _reporter.SetQuiescent(false);
            return more;
        }

        _requests.Answer(_applier);
        for (int round = 0; ; round++)
        {
            ReleaseDurable(); // 2
            _requests.Propose(_applier); // 3
            _trace.Observe(Raft);
            if (!Raft.HasReady || round == MaxRoundsPerTurn)
            {
                more |= Raft.HasReady;
                break;
            }

            Ready ready = Raft.TakeReady();
            Append(ready); // 4
            _sender.Send(ready.Messages, _applier, _hibernation); // 5
            Apply(ready, isShared); // 6
            _requests.Answer(ready.Reads, _applier); // 7
            FollowRole(ready);
        }

        _reporter.ReportTurn(GetStatus());
        _mayExecuteAhead = !more && Raft.Role == RaftRole.Leader;
        return more || (_requests.HasReadyQueries && _applier.MayServe);
    }

    private void ReleaseDurable()
    {
        while (_appender.TryTakeDurable(out DurableAppend durable))
        {
            if (durable.Position.Index > 0)
            {
                Raft.Persisted(durable.Position);
                _timings?.Appended(_time.GetElapsedTime(durable.AppendedAt));
                _requests.Durable(durable.Position);
            }

            _sender.SendPersisted(durable.Messages);
        }
    }

    private void Append(Ready ready)
    {
        if (ready.Entries.Count > 0 && Raft.Role == RaftRole.Leader)
        {
            _trace.Appends(ready.Entries);
        }

        _appender.Append(ready);
        if (ready.Entries.Count == 0)
        {
            // Messages that promise nothing new need not wait for another round.
            ReleaseDurable();
        }
    }

    private void Apply(Ready ready, bool isShared)
    {
        if (ready.Committed.Count == 0)
        {
            return;
        }

        if (ready.Entries.Count > 0 && !isShared)
        {
            // Followers write the new entries while this node applies the committed ones. Other messages leave with what follows
            // from applying.
            _sender.Flush();
        }

        _requests.Committed(ready.Committed);
        _applier.Apply(ready.Committed);
        _reporter.ReportApplied();
    }

    private void FollowRole(Ready ready)
    {
        for (int i = 0; i < ready.JoinRequests.Count; i++)
        {
            _membership.Join(Raft, ready.JoinRequests[i]);
        }

        if (Raft.Role != RaftRole.Leader && _lastRole == RaftRole.Leader)
        {
            _diskSpace.LeadershipLost();
            _requests.LeadershipLost();
            _sender.EndStreams();
            Exchange?.LeadershipLost();
        }

        _lastRole = Raft.Role;
    }

    /// <summary>Stops using the state: it, or what led to it, is wrong. Nothing of it is served, persisted or sent from here on.</summary>
    private void Fence(Exception failedCheck)
    {
        Divergence divergence;
        if (failedCheck is InvariantViolationException violation)
        {
            _trace.Violated(violation);
            divergence = Divergence.OfInvariant(Group, State.Applied, violation);
        }
        else
        {
            divergence = ((StateDivergenceException)failedCheck).Divergence;
        }

        IsFenced = true;
        _trace.Fenced(State.Applied);
        _requests.Stop();
        _sender.EndStreams();
        _inputs.RejectInputs(this);
        _reporter.Publish(GetStatus());
        _context.Events.Diverged(divergence);
    }

    /// <summary>The status as it is now, in the loop.</summary>
    public ReplicaStatus GetStatus() => _reporter.GetStatus(_applier, _requests, _installation, IsFenced);
}
