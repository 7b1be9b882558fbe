using System.Globalization;
using Lattice.Core.Catalog;
using Lattice.Core.Consensus;
using Lattice.Core.Disk;
using Lattice.Core.Divergences;
using Lattice.Core.Groups;
using Lattice.Core.Log;
using Lattice.Core.Maintenance;
using Lattice.Core.Monitoring;
using Lattice.Core.Replication;
using Lattice.Core.Sharding;
using Lattice.Core.Startup;
using Lattice.Core.Telemetry;
using Lattice.Core.Tracing;
using Lattice.Grains.Requests;

namespace Lattice.Core.Hosting;

/// <summary>
/// The replicas of a node in production: gives <c>NodeCore</c> its worker threads, its clock, and the threads that flush the log,
/// flush the state and
/// make checkpoints. All members may be called from any thread.
/// </summary>
public sealed class ReplicaHost : IAsyncDisposable
{
    private readonly ReplicaHostOptions _options;
    private readonly TimeProvider _time;
    private readonly ReplicaHostLog _log;
    private readonly NodeCore _core;
    private readonly ReplicaWorkers _workers;
    private readonly NodeMetrics _metrics;
    private readonly DiskTaskThread _stateFlush;
    private readonly CheckpointThread _checkpoints;
    private readonly ScrubThread _scrub;
    private readonly DiskSpaceLog _space;
    private readonly NodeConditionLog _conditions;
    private readonly HostLogObserver _logObserver;
    private readonly LeaderWriter _writer = new();
    private readonly TaskCompletionSource<Exception> _fatal = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private LogWriter? _logWriter;
    private TickThread? _ticks;
    private int _stopped;

    private ReplicaHost(ReplicaHostOptions options, ReplicaHostDevices devices)
    {
        _options = options;
        (_time, Disk, Random) = (devices.Time, devices.Disk, devices.Random);
        _log = new ReplicaHostLog(devices.Logger, devices.Time);
        _metrics = new NodeMetrics(devices.Meter, devices.Time);
        _workers = new ReplicaWorkers(options.WorkerThreads, devices.Time, devices.Transport, Fail);
        _stateFlush = new DiskTaskThread("lattice-state", FailDiverged);
        var ballast = new BallastFile(devices.Disk, options.Node);
        ballast.DeleteIfNeeded();
        _core = NodeCore.Open(
            options.Node,
            new NodeDevices(
                devices.Disk,
                devices.Engine,
                devices.Time,
                devices.Random,
                devices.Transport,
                devices.Intercept(new Scheduler(this)),
                devices.Lamport
            )
            {
                Timings = _metrics.Timings,
                Writer = _writer,
            }
        );
        _logObserver = new HostLogObserver(_core, _metrics, _log, Fail);
        var snapshots = new SnapshotFileStore(_core, options.Node, devices.Disk, devices.Time);
        _checkpoints = new CheckpointThread(_core, options, snapshots, ballast, () => LoggedBytes, FailDiverged);
        _space = new DiskSpaceLog(_core.Space, () => _core.DiskFull, devices.Logger);
        _conditions = new NodeConditionLog(_core, options.Node.DataDirectory, devices.Logger);
        _scrub = new ScrubThread(_core, options, devices.Disk, devices.Time, FailDiverged);
        var compaction = new LogCompaction(_core, ballast, devices.Time);
        Administration = new NodeAdministration(this, _core, options.Node, devices, _log, snapshots, compaction, _scrub);
        Placement = new NodePlacement(_core, devices, FailDiverged);
        Evidence = new NodeEvidence(_core, Fatal);
        ReplicaMetrics.AddTo(devices.Meter, _core);
        StorageMetrics.AddTo(devices.Meter, _core, snapshots, _scrub, devices.Engine.Value, devices.Time);
    }

    /// <summary>A group has another leader, or none (0). Raised on the group's loop: handlers must be quick.</summary>
    public event Action<uint, int>? LeaderChanged;

    /// <summary>The process of another node seems to be gone.</summary>
    public event Action<int>? PeerFailed;

    /// <summary>Records of the system group changed here. Raised on the group's loop: handlers must be quick.</summary>
    public event Action? SystemChanged;

    /// <summary>
    /// Replicas differ and no majority shows which is right; raised once for each difference, on the group's loop: handlers must be
    /// quick.
    /// </summary>
    public event Action<Divergence>? Undecided;

    /// <summary>
    /// Writes a batch to the leader of a group on any node. Until it is set, this node moves no slots. The outcome of a failed write is
    /// unknown.
    /// </summary>
    public Func<uint, ReadOnlyMemory<byte>, Task<Outcome>> WriteToLeader
    {
        set => _writer.Send = value;
    }

    /// <summary>Data above the records; null: there is none.</summary>
    public IReplicaLayer? Layer
    {
        get => _core.Layer;
        set => _core.Layer = value;
    }

    /// <inheritdoc cref="LogHold.Archived"/>
    public IReadOnlyDictionary<uint, ulong> Archived
    {
        set => _core.Hold.Archived = value;
    }

    /// <summary>Milliseconds since 1970 by the clocks of most nodes.</summary>
    public ulong CalendarMs => _core.CalendarMs(_core.Records.Members.Voters);

    public IDisk Disk { get; }

    public Random Random { get; }

    /// <summary>Whether the replicas have stopped to answer, because the node shuts down.</summary>
    public bool HasLeft { get; private set; }

    /// <summary>Operators' actions.</summary>
    public NodeAdministration Administration { get; }

    /// <summary>The groups that are on this node.</summary>
    public NodePlacement Placement { get; }

    /// <summary>Comparisons with other nodes.</summary>
    public NodeEvidence Evidence { get; }

    /// <summary>Completes with the reason when the node has to stop: a failed disk, a broken invariant, a damaged file.</summary>
    public Task<Exception> Fatal => _fatal.Task;

    public VerificationFigures Verification => _metrics.Verification;

    /// <summary>Recent events of this node.</summary>
    public CausalTrace Trace => _core.Trace;

    /// <summary>Groups and slots, as applied here.</summary>
    public SystemCatalog Catalog => _core.Catalog;

    /// <inheritdoc cref="ClusterRecords.NextCatalog"/>
    public Task NextCatalog => _core.Records.NextCatalog;

    /// <summary>The feature level at which this node works.</summary>
    public int Level => _core.Level;

    /// <summary>The node that shall lead, as applied here.</summary>
    public LeaderPreference Preference => _core.Records.Preference;

    /// <summary>Nodes that an operator added, as applied here.</summary>
    public NodeRegistry Registry => _core.Records.Registry;

    /// <summary>The cluster's access tokens, as applied here; the same object until they change.</summary>
    public SystemValue Tokens => _core.Records.Tokens;

    /// <summary>Free space on the node's volume.</summary>
    public VolumeSpace Space => _core.Space.Latest;

    /// <summary>Progress of the scrub.</summary>
    public ScrubStatus Scrub => _scrub.Status;

    internal NodeCore Core => _core;

    internal long LoggedBytes => _logObserver.Bytes;

    /// <summary>Opens the node's data, which the caller has locked. Nothing runs before <see cref="Start"/>.</summary>
    /// <exception cref="NodeStartException">The data directory belongs to another node, or its parts do not fit together.</exception>
    /// <exception cref="LogCorruptException">The log is damaged.</exception>
    public static ReplicaHost Open(ReplicaHostOptions options, ReplicaHostDevices devices) => new(options, devices);

    /// <summary>Has the replicas take part in their groups from here on.</summary>
    public void Start()
    {
        _log.Recovered(_core.Log.Recovery.Segments, _core.Log.Recovery.Entries, _core.Log.Recovery.TornBytes);
        _workers.Start();
        _logWriter = new LogWriter(_core.Log, _time, _logObserver);
        _stateFlush.Start(_core.Checkpoints.FlushMemTables);
        Placement.Start();
        _checkpoints.Start();
        _scrub.Start();
        _ticks = new TickThread(Tick, _options.Node.Replica.TickInterval, _time, Fail);
    }

    /// <summary>Takes a frame of a peer. Damaged frames are dropped and logged.</summary>
    public void Receive(ReadOnlyMemory<byte> frame)
    {
        try
        {
            _core.Receive(frame);
        }
        catch (MessageFormatException e)
        {
            _log.BadFrame(e, _core.DroppedFrames);
        }
    }

    /// <summary>The node's process seems to be gone: groups that it leads elect another leader soon.</summary>
    public void PeerDown(int node)
    {
        _core.DoInAll(r => r.Raft.ReportPeerDown(node));
        PeerFailed?.Invoke(node);
    }

    /// <summary>The node found one of its replicas to be wrong and stops: groups that it leads elect another leader soon.</summary>
    public void PeerDiverged(int node, uint group, string what)
    {
        _metrics.Diverged();
        string where = group == TraceEvent.NodeLevel ? "the node's files" : string.Create(CultureInfo.InvariantCulture, $"group {group}");
        _log.PeerDiverged(node, where, what);
        PeerDown(node);
    }

    /// <summary>A message to the node could not be sent.</summary>
    public void PeerUnreachable(int node) => _core.ReportUnreachable(node);

    /// <summary>Has a write batch replicated, made durable and executed.</summary>
    /// <param name="group">The group.</param>
    /// <param name="batch">A write batch (<c>docs/internals/wire-format.md</c>), not changed afterwards.</param>
    /// <returns>The outcome; never faulted.</returns>
    public Task<Outcome> WriteAsync(uint group, ReadOnlyMemory<byte> batch)
    {
        if (_core.Find(group) is not { } replica)
        {
            return Task.FromResult(Outcome.Failed(OutcomeKind.NoSuchGroup));
        }

        var done = new TaskCompletionSource<Outcome>(TaskCreationOptions.RunContinuationsAsynchronously);
        replica.Write(batch, done.SetResult, LatticeActivity.Caller);
        return done.Task;
    }

    /// <summary>Answers a query batch from this node's replica; linearizable queries ask the leader for a read index first.</summary>
    /// <returns>The outcome; never faulted.</returns>
    public Task<Outcome> QueryAsync(uint group, ReadOnlyMemory<byte> batch, bool linearizable)
    {
        if (_core.Find(group) is not { } replica)
        {
            return Task.FromResult(Outcome.Failed(OutcomeKind.NoSuchGroup));
        }

        var done = new TaskCompletionSource<Outcome>(TaskCreationOptions.RunContinuationsAsynchronously);
        replica.Query(batch, linearizable, done.SetResult);
        return done.Task;
    }

    /// <summary>The group's leader as this node knows it; 0: none, or no such group.</summary>
    public int LeaderOf(uint group) => _core.Find(group)?.Status.Leader ?? 0;

    /// <summary>The status of this node's replica of a group; null: there is none.</summary>
    public ReplicaStatus? StatusOf(uint group) => _core.Find(group)?.Status;

    /// <summary>Reports a finding of code that reads the node's state outside of its loops: the node has to stop.</summary>
    public void ReportFatal(Exception reason) => FailDiverged(reason);

    /// <summary>
    /// Returns the slots that the catalog assigns to a group that this node leads, and that the group does not have. That only happens if
    /// groups were restored from different moments.
    /// </summary>
    public ILookup<uint, int> FindUnservedSlots()
    {
        SystemCatalog catalog = Catalog;
        Dictionary<uint, SlotSet?> led = _core
            .Replicas.Select(replica => replica.Status)
            .Where(status => status is { Role: RaftRole.Leader, Group: not 0 } && (catalog.HasMoves || status.Slots is not null))
            .ToDictionary(status => status.Group, status => status.Slots?.Held);
        return Enumerable
            .Range(0, led.Count == 0 ? 0 : SlotHash.Slots)
            .Where(slot =>
                led.TryGetValue(catalog.GroupOf(slot) ?? 0, out SlotSet? held)
                && !(held?.Contains(slot) ?? catalog.FirstGroupOf(slot) == catalog.GroupOf(slot))
                && !catalog.Moves.Any(move => move.Contains(slot))
            )
            .ToLookup(slot => catalog.GroupOf(slot) ?? 0);
    }

    public HostStatus Status()
    {
        // Groups never leave the catalog. So a replica of one that it lacks is left over from a history that the cluster has abandoned.
        ReplicaStatus[] replicas = [.. _core.Replicas.Select(r => r.Status)];
        SystemCatalog catalog = _core.Catalog;
        ReplicaStatus[] known = Array.FindAll(replicas, replica => replica.Group <= catalog.Groups.Length);
        return new()
        {
            Identity = _core.Identity,
            Catalog = catalog,
            Level = _core.Level,
            ClusterLevel = _core.Records.Level,
            Replicas = [.. known],
            NodesWithOtherHistory =
            [
                .. _core
                    .Replicas.SelectMany(r => r.Counters.Followers)
                    .Where(f => f.HasOtherHistory && f.RecentActive)
                    .Select(f => f.Node)
                    .Concat(known.Length < replicas.Length ? [_core.Identity.Node] : [])
                    .Distinct(),
            ],
            Watchers = _core.Replicas.Sum(r => r.Counters.Watchers),
            HistoryBytes = _core.Replicas.Sum(r => r.Counters.HistoryBytes),
            LogSegments = _core.Log.SegmentCount,
            Recovery = _core.Log.Recovery,
            LoggedBytes = LoggedBytes,
            Flushes = _logObserver.Flushes,
            SyncTime = _logObserver.SyncTime,
            DroppedFrames = _core.DroppedFrames,
            DiskFull = _core.DiskFull,
            LogStall = _core.Stall.Duration,
            Strangers = [.. _core.Strangers.All.Keys.Order()],
            Volume = _core.Space.Latest,
        };
    }

    /// <summary>Transfers leaderships and declines further ones. The replicas follow until <see cref="StopAsync"/>.</summary>
    public Task HandOverAsync(CancellationToken cancellation)
    {
        _core.IsLeaving = true;
        return _ticks is null || Volatile.Read(ref _stopped) != 0
            ? Task.CompletedTask
            : new HostShutdown(_core, _options, _time, Fatal).TransferLeadershipsAsync(cancellation);
    }

    /// <summary>Transfers leaderships, answers waiting requests, and makes everything durable.</summary>
    public async Task StopAsync(CancellationToken cancellation = default)
    {
        if (Interlocked.Exchange(ref _stopped, 1) != 0)
        {
            return;
        }

        _scrub.Dispose();
        Placement.Dispose();
        if (_ticks is not null)
        {
            await LeaveGroupsAsync(_ticks, cancellation).ConfigureAwait(false);
        }

        _checkpoints.Dispose();
        _workers.Dispose();
        _stateFlush.Dispose();
        if (!Fatal.IsCompleted)
        {
            foreach (Replica replica in _core.Replicas)
            {
                replica.RejectPending();
            }
        }

        if (_logWriter is not null)
        {
            await _logWriter.DisposeAsync().ConfigureAwait(false);
        }

        try
        {
            if (!Fatal.IsCompleted)
            {
                _core.Checkpoints.Run();
            }
        }
        catch (DiskFullException)
        {
            // The log holds what the state could not take. It is applied again when the node starts.
            return;
        }
        finally
        {
            _core.Dispose();
            _space.Dispose();
        }
    }

    /// <inheritdoc/>
    public async ValueTask DisposeAsync() => await StopAsync().ConfigureAwait(false);

    /// <summary>The groups need the clock until they have transferred their leaderships.</summary>
    private async Task LeaveGroupsAsync(TickThread clock, CancellationToken cancellation)
    {
        var shutdown = new HostShutdown(_core, _options, _time, Fatal);
        if (!Fatal.IsCompleted)
        {
            await shutdown.TransferLeadershipsAsync(cancellation).ConfigureAwait(false);
        }

        clock.Dispose();
        HasLeft = true;
        if (!Fatal.IsCompleted)
        {
            await shutdown.ShutDownReplicasAsync().ConfigureAwait(false);
        }
    }

    private int Tick()
    {
        int next = _core.Tick();
        _workers.FlushAfterTick();
        _space.LogChanges();
        _conditions.LogChanges();
        return next;
    }

    /// <summary>Fences what a finding outside of the loops belongs to: a group, or all that the node holds.</summary>
    private void FailDiverged(Exception reason)
    {
        if (reason is not StateDivergenceException { Divergence: var divergence })
        {
            Fail(reason);
            return;
        }

        Diverged(divergence);
        foreach (Replica replica in _core.Replicas.Where(r => divergence.Group is null || r.Group == divergence.Group))
        {
            replica.Do(_ => throw new StateDivergenceException(divergence));
        }
    }

    private void Diverged(Divergence divergence)
    {
        if (_fatal.TrySetResult(new StateDivergenceException(divergence)))
        {
            _metrics.Diverged();
        }
    }

    private void Fail(Exception reason)
    {
        if (_fatal.TrySetResult(reason))
        {
            _log.Fatal(reason.Message, reason);
        }
    }

    private sealed class Scheduler(ReplicaHost host) : INodeScheduler
    {
        public void Schedule(Replica replica) => host._workers.Schedule(replica);

        public void QuiescenceEnded() => host._ticks?.WakeEarly();

        public void StateGathered() => host._stateFlush.Wake();

        // Null while the node opens. The start updates the replicas then.
        public void ReplicasOutdated() => host.Placement?.Wake();

        public void LeaderChanged(uint group, int leader) => host.LeaderChanged?.Invoke(group, leader);

        public void MoveFailed(Exception reason) => host._log.MoveFailed(reason);

        public void CleanupFailed(Exception reason) => host._log.CleanupFailed(reason);

        public void SystemChanged() => host.SystemChanged?.Invoke();

        public void SnapshotWaits(uint group) => host._log.SnapshotWaits(group);

        public void SnapshotInstalled(uint group, LogPosition position) => host._log.SnapshotInstalled(group, position.Index);

        public void Verified(TimeSpan took)
        {
            host._metrics.Verified(took);
            host._log.Verified(took);
        }

        public void Undecided(Divergence divergence)
        {
            host._metrics.Diverged();
            host.Undecided?.Invoke(divergence);
        }

        public void Diverged(Divergence divergence) => host.Diverged(divergence);
    }
}
