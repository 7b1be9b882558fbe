using System.IO.Hashing;
using Lattice.Core.Catalog;
using Lattice.Core.Consensus;
using Lattice.Core.Disk;
using Lattice.Core.Divergences;
using Lattice.Core.Groups;
using Lattice.Core.Histories;
using Lattice.Core.Hosting;
using Lattice.Core.Log;
using Lattice.Core.Replication;
using Lattice.Core.Sharding;
using Lattice.Core.Startup;
using Lattice.Core.Storage;
using Lattice.Core.Tracing;
using Lattice.Core.Upgrade;
using Lattice.Simulation.Faults;
using Lattice.Simulation.Runtime;
using Lattice.Simulation.State;

namespace Lattice.Simulation.Cluster;

/// <summary>One process of a node: the product's own <see cref="NodeCore"/>, driven by the event queue instead of threads.</summary>
internal sealed class NodeProcess : IReplicaDriver, INodeScheduler, IReplicaTransport, IGroupWriter
{
    private const int FrameBytes = 256;

    // Virtual microseconds until all replicas of a node have run after a tick.
    private const long LongestRunOfTick = 200;

    private readonly SimulatedCluster _cluster;
    private readonly LevelRange _levels;
    private readonly LevelRange? _formerVersion;
    private ulong _clusterId;
    private ulong _historyId;
    private readonly Machine _machine;
    private readonly List<Action> _held = [];
    private readonly Dictionary<Replica, long> _wakes = [];
    private readonly Dictionary<int, List<(uint Group, Message Message)>> _canWait = [];
    private NodeDiskWork _disk;
    private NodeCore? _core;

    // A rebuild closes the replicas and opens others in the same process. The events of the former ones are then ignored.
    private int _opening;
    private bool _isClosed;
    private bool _dead;
    private bool _paused;
    private bool _tickHeld;
    private int _restingTicks;

    public NodeProcess(SimulatedCluster cluster, Machine machine)
    {
        _cluster = cluster;
        _levels = cluster.Break.Announce(machine.FormerVersion ?? cluster.Levels);
        _formerVersion = machine.FormerVersion;
        _disk = new NodeDiskWork(cluster, this);
        _machine = machine;
        Lamport = new LamportClock(machine.Clock);
    }

    public LamportClock Lamport { get; }

    public NodeCore Core => _core ?? throw new SimulationFailure($"Node {_machine.Id} is used before it has started.");

    public Machine Machine => _machine;

    /// <summary>Whether the process exists; also true while it is paused.</summary>
    public bool Alive => !_dead && _core is not null;

    public bool Paused => _paused;

    /// <summary>The rest of the node, if the run has more than its replicas.</summary>
    public INodeScheduler? Host { get; private set; }

    public event Action? Died;

    /// <summary>Opens the node; throws the product's exception if it cannot start.</summary>
    public void Start()
    {
        var engine = new Lazy<IStateEngine>(_machine.Store.Open);
        var devices = new NodeDevices(_machine.Disk, engine, _machine.Clock, _machine.Random.Fork(), this, this, Lamport)
        {
            Writer = this,
            ReadClock = new ReadClock(_machine.Random.Fork()),
        };
        _cluster.OpenNode(this, _cluster.OptionsOf(_machine), devices);
    }

    /// <summary>Runs replicas that have been opened.</summary>
    public void Start(NodeCore core)
    {
        (_core, _disk) = (core, new NodeDiskWork(_cluster, this));
        ScheduleTick(_opening);
        _disk.Start();
    }

    INodeScheduler IReplicaDriver.Intercept(INodeScheduler host)
    {
        (Host, _isClosed) = (host, false);
        return this;
    }

    void IReplicaDriver.Stop()
    {
        _opening++;
        (_isClosed, _restingTicks) = (true, 0);
        _canWait.Clear();
    }

    /// <summary>The process is dead; its pending events are ignored.</summary>
    public void Die()
    {
        _dead = true;
        _held.Clear();
        Died?.Invoke();
    }

    /// <summary>Stops the process like SIGSTOP: incoming events are queued.</summary>
    public void Pause() => _paused = true;

    /// <summary>Continues the process and delivers the queued events.</summary>
    public void Resume()
    {
        _paused = false;
        _tickHeld = false;
        Action[] held = [.. _held];
        _held.Clear();
        if (_machine.Random.Chance(0.5))
        {
            // The events come from different connections, which are read in no particular order.
            _machine.Random.Mix(held);
        }

        foreach (Action action in held)
        {
            Enter(action);
        }
    }

    /// <summary>
    /// Shuts down like the product on SIGTERM: transfers leadership, rejects pending requests, makes everything durable. It does
    /// not wait for the new leaders.
    /// </summary>
    public void ShutDown() =>
        Enter(() =>
        {
            if (_machine.IsHalted || Core.HasHistoryEnded)
            {
                _cluster.Stopped(_machine);
                return;
            }

            foreach (Replica replica in Core.Replicas)
            {
                replica.Do(r => r.Shutdown());
                replica.Run();
            }

            try
            {
                Core.Log.Flush();
                Core.LogFlushed();
                Core.Checkpoints.Run();
                Core.Log.Seal();
            }
            catch (DiskFullException)
            {
                _cluster.Coverage.Count("node: stopped with a full disk");
            }

            Core.Dispose();
            _cluster.Stopped(_machine);
        });

    /// <summary>Runs an action in the process if it is alive; an exception kills the process.</summary>
    public void Enter(Action action)
    {
        if (_dead)
        {
            return;
        }

        if (_paused)
        {
            _held.Add(action);
            return;
        }

        try
        {
            action();
        }
        catch (Exception) when (_machine.Power.Off)
        {
            _cluster.Interrupted(_machine);
        }
        catch (Exception e) when (e is DiskFailedException or DiskFullException)
        {
            // The product stops a node after a failed sync, because it cannot know which writes are durable.
            _cluster.Coverage.Count(e is DiskFullException ? "node: stopped by a full disk" : "node: stopped by a failed disk");
            _cluster.Trace.Line(_machine.Id, $"{e}");
            _cluster.ProcessDied(_machine, e.Message);
        }
        catch (LogCorruptException e) when (_machine.Damaged)
        {
            _cluster.Coverage.Count("node: stopped by a damaged log");
            _cluster.ProcessDied(_machine, e.Message);
        }
        catch (HistoryEndedException e)
        {
            _cluster.HistoryEnded(_machine, e);
        }
        catch (AbandonedHistoryException e)
        {
            _cluster.Abandoned(_machine, e);
        }
        catch (NodeStartException e) when (_machine.IsStranger)
        {
            _machine.KeptDown = true;
            _cluster.ProcessDied(_machine, e.Message);
        }
        catch (FeatureLevelException e) when (_formerVersion is not null)
        {
            UpgradeOperator.Outdated(_cluster, _machine, e);
        }
        catch (Exception e) when (e is CatalogFormatException or FeatureLevelException && _machine.Corruption is not null)
        {
            _cluster.Unreadable(_machine, e);
        }
        catch (Exception e) when (e is not SimulationFailure)
        {
            throw new SimulationFailure($"Node {_machine.Id} failed: {e.Message}", e);
        }
    }

    /// <summary>Receives a frame. A damaged frame must be rejected, an intact one accepted.</summary>
    public void Receive(byte[] frame, bool damaged, Message content)
    {
        if (_formerVersion is { } known)
        {
            UpgradeOperator.ThrowIfUnreadable(content, known);
        }

        try
        {
            Core.Receive(frame);
        }
        catch (MessageFormatException e) when (damaged)
        {
            _cluster.Coverage.Count("node: dropped a damaged frame");
            _cluster.Trace.Line(_machine.Id, $"{e.Message}");
            return;
        }

        if (damaged)
        {
            throw new SimulationFailure($"Node {_machine.Id} accepted a frame with a flipped bit.");
        }
    }

    void INodeScheduler.Schedule(Replica replica) => AfterForReplicas(_machine.Random.Between(2L, 40L), () => Run(replica));

    void IReplicaEvents.QuiescenceEnded() => _restingTicks = 0;

    void INodeScheduler.StateGathered() => AfterForReplicas(_machine.Random.Between(20L, 5_000L), () => _disk.FlushMemTables());

    void INodeScheduler.RunCopyStep(Action step) => AfterForReplicas(_machine.Random.Exponential(_machine.CopyStepTime), step);

    void INodeScheduler.RunReads(Action reads)
    {
        _cluster.Coverage.Count("node: prefetches");
        AfterForReplicas(_machine.Random.Exponential(500), reads);
    }

    void INodeScheduler.ReplicasOutdated() => AfterForReplicas(_machine.Random.Between(20L, 20_000L), () => _disk.UpdateReplicas());

    void IReplicaEvents.LeaderChanged(uint group, int leader)
    {
        _cluster.Trace.Line(_machine.Id, $"group {group}: the leader is {leader}");
        Host?.LeaderChanged(group, leader);
    }

    void INodeScheduler.SystemChanged() => Host?.SystemChanged();

    void IReplicaEvents.SnapshotWaits(uint group)
    {
        _cluster.Coverage.Count("node: snapshots that waited for free space");
        _cluster.Trace.Line(_machine.Id, $"group {group}: a snapshot waits for free space");
    }

    void IReplicaEvents.SnapshotInstalled(uint group, LogPosition position)
    {
        _cluster.Coverage.Count("node: snapshots installed");
        _cluster.Trace.Line(_machine.Id, $"group {group}: a snapshot at {position.Index} is installed");
    }

    void IReplicaEvents.Verified(TimeSpan took) => _cluster.Coverage.Count("node: batches verified");

    void IReplicaEvents.Undecided(Divergence divergence)
    {
        _cluster.Coverage.Count("node: differences without a majority");
        Host?.Undecided(divergence);
    }

    void INodeScheduler.MoveFailed(Exception reason) =>
        _cluster.Coverage.Count(
            reason is SlotMoveException { IsCancelled: true }
                ? "node: moves cancelled"
                : throw new SimulationFailure($"Node {_machine.Id} cannot move slots: {reason.Message}", reason)
        );

    void INodeScheduler.CleanupFailed(Exception reason) =>
        throw new SimulationFailure($"Node {_machine.Id} cannot clean up: {reason.Message}", reason);

    void IGroupWriter.Write(uint group, ReadOnlyMemory<byte> batch, Action<Outcome> completed) =>
        _cluster.Requests.WriteToLeader(this, group, batch, mayDuplicate: true, completed);

    void IReplicaEvents.Diverged(Divergence divergence) => _cluster.Diverged(_machine, divergence);

    void IReplicaTransport.Flush()
    {
        // Urgent messages are sent at once in <c>Send</c>; the others are piggybacked.
    }

    void IReplicaTransport.Send(uint group, Message message)
    {
        if (!_canWait.TryGetValue(message.To, out List<(uint Group, Message Message)>? waiting))
        {
            _canWait[message.To] = waiting = [];
        }

        waiting.Add((group, message));
        if (!message.IsDeferrable)
        {
            SendNow(waiting);
        }
    }

    void IReplicaTransport.FlushAll()
    {
        foreach (List<(uint Group, Message Message)> waiting in _canWait.Values)
        {
            SendNow(waiting);
        }
    }

    // Earlier versions name no cluster in their frames.
    void IReplicaTransport.UseCluster(ulong clusterId) =>
        _clusterId = _formerVersion is null && _cluster.Break.NamesCluster ? clusterId : 0;

    void IReplicaTransport.UseHistory(ulong historyId) => _historyId = historyId;

    private ulong HistoryOf(int node) => _cluster.Machines.FirstOrDefault(machine => machine.Id == node)?.Process?._historyId ?? 0;

    private void SendNow(List<(uint Group, Message Message)> messages)
    {
        messages.ForEach(next => SendNow(next.Group, next.Message));
        messages.Clear();
    }

    private void SendNow(uint group, Message message)
    {
        message = _cluster.Break.Rewrite(message) ?? message;
        FrameWriter writer = new(FrameBytes);
        writer.Add(group, message);
        byte[] frame = writer
            .Seal(
                _machine.Id,
                Lamport,
                _levels,
                (ulong)_machine.Clock.GetUtcNow().ToUnixTimeMilliseconds(),
                _clusterId,
                _cluster.Break.NamesHistory ? _historyId : HistoryOf(message.To)
            )
            .ToArray();
        _cluster.Trace.Mix(XxHash3.HashToUInt64(frame), (ulong)_machine.Id);
        if (message.Kind is not (MessageKind.Heartbeat or MessageKind.HeartbeatReply or MessageKind.NodeHeartbeat))
        {
            _cluster.Trace.Line(_machine.Id, $"group {group}: {MessageText.Describe(message)}");
        }

        _cluster.SendFrame(_machine.Id, group, message, frame);
    }

    /// <summary>Runs an action in the process after a delay in microseconds.</summary>
    public void After(long delay, Action action) => _cluster.Clock.After(delay, () => Enter(action));

    /// <summary>Like <see cref="After"/>, unless the present replicas are closed by then.</summary>
    public void AfterForReplicas(long delay, Action action)
    {
        if (!_isClosed)
        {
            After(delay, UnlessClosed(action));
        }
    }

    private Action UnlessClosed(Action action)
    {
        int opening = _opening;
        return () =>
        {
            if (opening == _opening)
            {
                action();
            }
        };
    }

    private void Run(Replica replica)
    {
        replica.Run();
        if (_dead)
        {
            return;
        }

        if (replica.Loop.IsRetired)
        {
            _cluster.Coverage.Count("placement: turns of retired replicas");
            return;
        }

        if (replica.Loop.IsSuspended)
        {
            _cluster.Coverage.Count("node: turns of replicas suspended because their state is ahead of their log");
        }

        if (_machine is { Corruption: null, IsStranger: false } && _cluster.HasOneHistory)
        {
            _cluster.Monitor.Ran(this, replica);
        }

        if (replica.WakeAt != long.MaxValue && _wakes.GetValueOrDefault(replica, long.MaxValue) > replica.WakeAt)
        {
            long wake = replica.WakeAt;
            _wakes[replica] = wake;
            Action run = UnlessClosed(() =>
            {
                _wakes.Remove(replica);
                Run(replica);
            });
            _cluster.Clock.At(_machine.Clock.WhenReached(wake), () => Enter(run));
        }
    }

    private void ScheduleTick(int opening)
    {
        double interval = _cluster.Profile.Replica.TickInterval.TotalMicroseconds / _machine.Clock.Rate;
        _cluster.Clock.After((long)interval, () =>
        {
            if (_dead || opening != _opening)
            {
                return;
            }

            ScheduleTick(opening);
            if (_paused && _tickHeld)
            {
                return;
            }

            if (!_paused && _restingTicks > 0)
            {
                _restingTicks--;
                _cluster.Coverage.Count("node: ticks skipped while quiescent");
                return;
            }

            // A paused process gets one tick for all that it missed, as from a timer.
            _tickHeld = _paused;
            Enter(UnlessClosed(Tick));
        });
    }

    private void Tick()
    {
        _restingTicks = Core.Tick() - 1;
        After(LongestRunOfTick, ((IReplicaTransport)this).FlushAll);
    }
}
