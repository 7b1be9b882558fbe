using System.Diagnostics;
using Lattice.Core.Consensus;
using Lattice.Core.Verification;

namespace Lattice.Core.Replication;

/// <summary>
/// One Raft group on one node, as other threads see it: they enqueue messages and requests, and read the status.
/// <see cref="ReplicaLoop"/> does
/// the work, in calls of <see cref="Run"/> that never overlap.
/// </summary>
internal sealed class Replica : IDisposable
{
    private readonly ReplicaInbox _inbox;
    private readonly IReplicaContext _context;
    private ulong _durableIndex;
    private int _scheduled;
    private long _awaitedSequence = -1;
    private volatile HibernationWatch? _watch;
    private volatile bool _isRunning;
    private volatile bool _wasPending;
    private volatile bool _isAbandoned;

    public Replica(
        ReplicaComponents components,
        ReplicaSettings settings,
        TimeProvider time,
        IReplicaTransport transport,
        IReplicaContext context
    )
    {
        (Group, Node, _context) = (components.Group, components.Node, context);
        _durableIndex = components.State.Applied.Index;
        _inbox = new ReplicaInbox(settings, components.WaitingWrites);
        var gate = new InputGate(components, _inbox, context, time, Schedule);
        Loop = new ReplicaLoop(components, settings, time, transport, context, _inbox, gate, new CopyWork(this, context));
    }

    /// <summary>Group; 0 is the system group.</summary>
    public uint Group { get; }

    /// <summary>Id of the node.</summary>
    public int Node { get; }

    /// <summary>The inner part, which only the thread that calls <see cref="Run"/> may use. Other threads use <see cref="Do"/>.</summary>
    public ReplicaLoop Loop { get; }

    /// <summary>The status as of the end of the last run.</summary>
    public ReplicaStatus Status => Loop.Status;

    public ReplicaCounters Counters => Loop.Counters;

    /// <summary>Whether the group was idle at the end of the last run: ticks may come less often.</summary>
    public bool IsQuiescent => Loop.IsQuiescent;

    /// <summary>Set if the replica hibernated at the end of the last run: it needs no ticks.</summary>
    public HibernationWatch? Watch => _watch;

    /// <summary>Writes that are not answered yet.</summary>
    public int PendingWrites => _inbox.PendingWrites;

    /// <inheritdoc cref="ReplicaInbox.ClientBatches"/>
    public long ClientBatches => _inbox.ClientBatches;

    /// <summary>Writes rejected since the start.</summary>
    public long RefusedWrites => _inbox.RefusedWrites + Counters.Refused;

    /// <summary>When <see cref="Run"/> has to be called again at the latest, as a timestamp of the time provider.</summary>
    public long WakeAt => Loop.WakeAt;

    /// <summary>Last entry whose effect survives a crash without the log. It only grows.</summary>
    public ulong DurableIndex
    {
        get => Volatile.Read(ref _durableIndex);
        set => Volatile.Write(ref _durableIndex, value);
    }

    /// <summary>Enqueues a message of a peer. A full inbox drops it: Raft sends it again.</summary>
    public void Receive(Message message)
    {
        if (_inbox.TryPutMessage(message))
        {
            Schedule();
        }
    }

    /// <summary>
    /// Enqueues a write batch; <paramref name="completed"/> is called once, from the loop or at once, and must not block.
    /// </summary>
    public void Write(ReadOnlyMemory<byte> batch, Action<Outcome> completed, Activity? caller = null)
    {
        if (!Loop.IsClosed && _inbox.TryPutWrite(batch, completed, caller))
        {
            Schedule();
        }
        else
        {
            Reject(completed);
        }
    }

    /// <summary>Enqueues a query batch; <paramref name="completed"/> as for <see cref="Write"/>.</summary>
    public void Query(ReadOnlyMemory<byte> batch, bool linearizable, Action<Outcome> completed)
    {
        if (!Loop.IsClosed && _inbox.TryPutQuery(batch, linearizable, completed))
        {
            Schedule();
        }
        else
        {
            Reject(completed);
        }
    }

    /// <summary>Requests a turn. Unless the replica hibernates, one is due every <see cref="ReplicaSettings.TickInterval"/>.</summary>
    public void Schedule()
    {
        bool wasScheduled = Interlocked.Exchange(ref _scheduled, 1) != 0;
        if (_isAbandoned)
        {
            lock (_inbox)
            {
                Loop.Run();
            }
        }
        else if (!wasScheduled)
        {
            _context.Schedule(this);
        }
    }

    /// <summary>Whether a turn was pending at the previous call, and none has ended since. Called by one thread.</summary>
    public bool CheckStalled()
    {
        bool wasPending = _wasPending;
        bool isPending = Volatile.Read(ref _scheduled) != 0 || _isRunning;
        _wasPending = isPending;
        return wasPending && isPending;
    }

    /// <summary>Runs a command in the loop.</summary>
    /// <param name="command">The command.</param>
    /// <param name="ifRetired">Runs instead if the group has moved away from this node.</param>
    public void Do(Action<ReplicaLoop> command, Action? ifRetired = null)
    {
        _inbox.PutCommand(loop =>
        {
            if (loop.IsRetired)
            {
                ifRetired?.Invoke();
            }
            else
            {
                command(loop);
            }
        });
        Schedule();
    }

    /// <summary>Gives the group a turn, and executes its next entry ahead.</summary>
    public void Run()
    {
        Step(isShared: false);
        Loop.ExecuteAhead();
    }

    /// <summary>Gives the group a turn. The caller then sends the messages, and calls <see cref="ReplicaLoop.ExecuteAhead"/>.</summary>
    /// <inheritdoc cref="ReplicaLoop.Run" path="/param"/>
    public void Step(bool isShared)
    {
        // A full fence: a thread that enqueues something after the inbox was found empty has to see that no run is scheduled.
        Interlocked.Exchange(ref _scheduled, 0);
        _isRunning = true;
        bool more = Loop.Run(isShared);
        (_watch, _isRunning, _wasPending) = (Loop.Watch, false, false);
        if (Loop.AwaitedSequence is { } sequence && sequence != _awaitedSequence)
        {
            _awaitedSequence = sequence;
            _context.ScheduleWhenDurable(this, sequence);
        }

        if (more)
        {
            Schedule();
        }
        else if (
            Loop.Raft.IsObsolete
            && Status.Verification != VerificationState.Diverged
            && !Loop.IsClosed
            && !_context.Catalog.IsOn(Group, Node)
        )
        {
            Loop.Retire();
            _context.ReplicaRetired(Group);
        }
    }

    /// <summary>Answers requests that came while the replica was shut down, after the last run.</summary>
    public void RejectPending() => Loop.RejectPending();

    /// <summary>Ends the replica after its thread has ended. Callers that still hold it are rejected on their own threads.</summary>
    public void Abandon()
    {
        Loop.Abandon();
        _isAbandoned = true;
        Schedule();
    }

    public void Dispose() => Loop.Dispose();

    private void Reject(Action<Outcome> completed) =>
        completed(Loop.IsClosed ? Outcome.Failed(OutcomeKind.ShuttingDown) : Outcome.Failed(OutcomeKind.Overloaded, Status.Leader));
}
