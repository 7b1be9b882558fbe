using System.Collections.Immutable;
using Lattice.Core.Catalog;
using Lattice.Core.Consensus;
using Lattice.Core.Histories;
using Lattice.Core.Log;
using Lattice.Core.Replication;
using Lattice.Core.Sharding;
using Lattice.Core.Snapshots;
using Lattice.Core.Startup;
using Lattice.Core.State;
using Lattice.Core.Storage;
using Lattice.Core.Threading;
using Lattice.Core.Tracing;
using Lattice.Core.Upgrade;
using Lattice.Core.Verification;

namespace Lattice.Core.Groups;

/// <summary>
/// All replicas of a node on one log and one state engine. It creates the replicas that the catalogue names, and keeps to the
/// cluster's decisions.
/// It has no threads: <c>ReplicaHost</c> and the simulator drive it.
/// </summary>
internal sealed class NodeCore : IReplicaContext, IDisposable
{
    private readonly NodeCoreOptions _options;
    private readonly BufferedStateEngine _engine;
    private readonly IReplicaTransport _transport;
    private readonly INodeScheduler _scheduler;
    private readonly ReplicaSet _replicas;
    private readonly NodeIdentityFile _identity;
    private readonly ClusterRecords _records = new();
    private readonly CatalogBootstrap _bootstrap;
    private readonly FeatureLevelController _levels;
    private readonly ClusterWallClock _wallClock;
    private readonly ReplicaFactory _factory;
    private readonly IGroupWriter _writer;
    private readonly TickSignal _tickSignal = new();
    private readonly SlotMoves _moves;
    private readonly TransactionCleanup _cleanup;
    private readonly ReplicaTicks _ticks;
    private readonly NodeHeartbeats _heartbeats;
    private readonly FlushWaiters _flushWaiters;
    private readonly HistoryController _histories;
    private readonly HistoryRecorder _historyRecord;
    private volatile int _level;
    private int _ticksUntilNext = 1;
    private volatile bool _logDiskFull;
    private long _droppedFrames;

    private NodeCore(NodeCoreOptions options, StartupIdentity startup, WriteAheadLog wal, NodeDevices devices)
    {
        (_options, _transport, _scheduler, Log) = (options, devices.Transport, devices.Scheduler, wal);
        _engine = new BufferedStateEngine(devices.Engine.Value, options.MemTableBytes, _scheduler.StateGathered)
        {
            Reads = new ReadLatency(devices.ReadClock ?? devices.Time),
        };
        Prefetcher = new Prefetcher(_engine, _scheduler.RunReads);
        _identity = new NodeIdentityFile(options, devices.Disk, startup.Identity);
        Trace = new CausalTrace(options.Node, devices.Lamport, devices.Time, options.TraceCapacity);
        Trace.Record(TraceKind.Boot, TraceEvent.NodeLevel, first: Identity.Incarnation, second: (ulong)wal.Recovery.Entries);
        Space = new DiskSpace(devices.Disk, options.DataDirectory, options.ReserveBytes);
        Space.Look();
        Hold = new LogHold(options.MaxHeldLogBytes, wal, Space);
        Sizes = new GroupSizes(this, devices.Engine.Value, () => devices.Disk.UsedBytes(options.DataDirectory, SnapshotFile.LatestName));
        Checkpoints = new StateCheckpoints(this, options, _engine);
        _bootstrap = new CatalogBootstrap(options);
        _levels = new FeatureLevelController(options, devices.Time);
        _wallClock = new ClusterWallClock(options.Node, devices.Time);
        _writer = devices.Writer ?? new LeaderWriter();
        Func<Replica[]> replicas = () => _replicas!.All;
        var guard = new MajorityGuard(_records, replicas, devices.Time);
        History = new NodeHistory(LoadHistory(devices), _identity, devices, options.DataDirectory, guard, replicas);
        PeerHistories = new PeerHistories(History, options, devices);
        _histories = new HistoryController(History, PeerHistories, new UnusedElection(History, replicas), _records, options, devices);
        _historyRecord = new HistoryRecorder(History, _records, _writer, devices);
        _factory = new ReplicaFactory(options, devices, startup, _identity, _records, wal, _engine, Trace, _wallClock, _histories);
        _replicas = new ReplicaSet(this, _factory, _identity, wal, _engine);
        _moves = new SlotMoves(devices.Writer, _scheduler, _tickSignal);
        _cleanup = new TransactionCleanup(
            () => new NodeTransactionGroups(_records, _writer, _tickSignal, devices.Random),
            _scheduler,
            _tickSignal
        );
        ArchiveGate = new ArchiveGate(devices.Time);
        _ticks = new ReplicaTicks(options.Replica);
        _heartbeats = new NodeHeartbeats(this, options, _transport, devices.Time);
        _flushWaiters = new FlushWaiters(wal);
        _level = Math.Max(Identity.Level, options.Levels.Oldest);
        _transport.UseCluster(Identity.ClusterId);
        OlderPeers = new OlderPeers(options.Levels);
        Stall = new LogStall(wal, options.Replica);
        Strangers = new Strangers(options, _transport, devices.Time, node =>
            Find(0)?.Status.Configuration.Incarnations.GetValueOrDefault(node) ?? 0
        );
    }

    public WriteAheadLog Log { get; }

    public StateCheckpoints Checkpoints { get; }

    public GroupSizes Sizes { get; }

    public LogHold Hold { get; }

    /// <inheritdoc/>
    public CopyLimit Copies { get; } = new();

    /// <inheritdoc/>
    public Prefetcher Prefetcher { get; }

    public LogStall Stall { get; }

    public Strangers Strangers { get; }

    public OlderPeers OlderPeers { get; }

    public NodeHistory History { get; }

    public PeerHistories PeerHistories { get; }

    /// <inheritdoc cref="HistoryRecorder.IsRecorded"/>
    public bool IsHistoryRecorded => _historyRecord.IsRecorded;

    /// <inheritdoc/>
    public bool HasHistoryEnded => History.HasEnded;

    /// <summary>Free space on the node's volume.</summary>
    public DiskSpace Space { get; }

    /// <summary>Recent events of this node.</summary>
    public CausalTrace Trace { get; }

    /// <summary>Records in memory.</summary>
    public RecordCache Cache => _factory.Cache;

    public HeadTable Heads => _factory.Heads;

    public BootCheck BootCheck => _factory.BootCheck;

    /// <summary>Frames of peers that were dropped since the start: damaged, or of another version.</summary>
    public long DroppedFrames => Interlocked.Read(ref _droppedFrames);

    public NodeIdentity Identity => _identity.Identity;

    /// <summary>The cluster's records, as applied here.</summary>
    public ClusterRecords Records => _records;

    public SystemCatalog Catalog => _records.Catalog;

    public ICollection<Replica> Replicas => _replicas.All;

    /// <inheritdoc/>
    public IReplicaEvents Events => _scheduler;

    /// <inheritdoc/>
    public int Level => _level;

    /// <inheritdoc/>
    public int ElectionBackoffTicks => _ticks.ElectionBackoffTicks;

    /// <inheritdoc/>
    public int PreferredLeader => _records.Preference.Node;

    /// <inheritdoc/>
    public bool DiskFull => _logDiskFull || Checkpoints.DiskFull || Space.IsShort;

    /// <inheritdoc/>
    public bool CanWrite => !_logDiskFull && !Checkpoints.DiskFull;

    /// <inheritdoc/>
    public bool HasSpaceForDeletions => CanWrite && Space.Latest.FreeBytes >= Space.Latest.ReserveBytes / 2;

    /// <inheritdoc/>
    public bool IsLogStalled => Stall.IsStalled;

    /// <inheritdoc/>
    public bool DeclinesLeadership => Stall.IsRecent || IsLeaving || AwaitsArchive || Layer?.IsLoading == true;

    /// <inheritdoc/>
    public bool AwaitsArchive => ArchiveGate.IsClosed;

    public ArchiveGate ArchiveGate { get; set; }

    public IReplicaLayer? Layer { get; set; }

    /// <summary>Whether the node has handed over its leaderships because it is going to stop.</summary>
    public bool IsLeaving { get; set; }

    /// <inheritdoc/>
    public bool StateDiskFull
    {
        set => Checkpoints.DiskFull = value;
    }

    /// <summary>Whether the log's volume is full; set by the thread that flushes the log.</summary>
    public bool LogDiskFull
    {
        set => _logDiskFull = value;
    }

    /// <summary>Opens the node: its identity, its log, the system group and the data groups that it knows of.</summary>
    /// <exception cref="NodeStartException">The data directory belongs to another node, or its parts do not fit together.</exception>
    /// <exception cref="LogCorruptException">The log is damaged.</exception>
    public static NodeCore Open(NodeCoreOptions options, NodeDevices devices)
    {
        StartupIdentity startup = StartupIdentity.Determine(options, devices);
        LogOptions logOptions = options.Log with { NewLogId = startup.Identity.Incarnation };
        WriteAheadLog wal = WriteAheadLog.Open(devices.Disk, StartupIdentity.LogDirectory(options), logOptions);
        NodeCore? core = null;
        try
        {
            core = new NodeCore(options, startup, wal, devices);
            core.ReadRecords(core._replicas.OpenSystemGroup().Loop.State);
            core.History.Open(hasEntries: wal.Groups.Any(group => wal.Group(group).LastIndex > 0));

            // What recovery appended to the log counts as durable from here on.
            wal.Flush();
            return core;
        }
        catch
        {
            core?.Dispose();
            wal.Dispose();
            throw;
        }
    }

    /// <summary>The replica of a group; null: this node has none.</summary>
    public Replica? Find(uint group) => _replicas.Find(group);

    /// <inheritdoc cref="ReplicaSet.Update"/>
    public bool UpdateReplicas() => _replicas.Update();

    /// <inheritdoc cref="ReplicaSet.Abandon"/>
    public void AbandonReplicas() => _replicas.Abandon();

    /// <summary>Hands the messages in a peer's frame to their replicas.</summary>
    /// <exception cref="MessageFormatException">The frame is damaged or of another version. It was counted; no message of a damaged
    /// frame was used.</exception>
    public void Receive(ReadOnlyMemory<byte> frame)
    {
        using WakeBatch wakes = WakeBatch.Begin();
        int sender = FrameCodec.SenderOf(frame.Span);
        try
        {
            ulong lamport = FrameCodec.Open(frame, out ReadOnlyMemory<byte> messages);
            (ulong cluster, ulong history) = MessageCodec.OriginOf(messages.Span);
            LevelRange levels = FrameCodec.LevelsOf(frame.Span);
            if (
                Strangers.IsForeign(sender, cluster, Identity.ClusterId)
                || OlderPeers.IsOlder(sender, levels, hasHistory: history != 0, _records.Level.Level)
            )
            {
                return;
            }

            Trace.Clock.Merge(lamport);
            bool isAdmitted = PeerHistories.Admits(sender, history);
            if (isAdmitted)
            {
                _levels.Heard(sender, levels);
                _wallClock.Heard(sender, FrameCodec.WallClockOf(frame.Span));
            }

            foreach ((uint group, Message message) in MessageCodec.Read(messages))
            {
                if (message.To == _options.Node && message.Kind is MessageKind.History or MessageKind.HistoryReply)
                {
                    _ = ReceiveOfHistoryAsync(message);
                }
                else if (message.To == _options.Node && isAdmitted)
                {
                    Deliver(group, message);
                }
            }
        }
        catch (MessageFormatException)
        {
            Interlocked.Increment(ref _droppedFrames);
            Trace.Record(TraceKind.FrameDropped, TraceEvent.NodeLevel, peer: sender, first: (ulong)frame.Length);
            throw;
        }
    }

    /// <summary>Such a message may have to wait for the disk.</summary>
    private async Task ReceiveOfHistoryAsync(Message message)
    {
        await SocketPoller.LeaveAsync();
        _histories.Receive(message);
    }

    /// <summary>Schedules the groups that are awake, and sends the heartbeats for the others.</summary>
    /// <returns>
    /// After how many times <see cref="ReplicaSettings.TickInterval"/> the next call is due.
    /// </returns>
    public int Tick()
    {
        ArchiveGate.NoteTick();
        Space.Look();
        Stall.Tick(_ticksUntilNext, _logDiskFull);
        Strangers.ThrowIfOutvoted(Identity.ClusterId);
        History.Tick(AwaitsArchive);
        _histories.Tick();
        Replica[] replicas = _replicas.All;
        int ticks = _ticks.Tick(replicas);
        _tickSignal.Tick();
        _moves.Tick(Catalog, replicas);
        _cleanup.Tick(replicas);
        Find(0)?.Do(Catalog.IsBootstrapped ? KeepLevel : _bootstrap.Tick);
        ticks = Catalog.IsBootstrapped && !_moves.IsActive && !_cleanup.IsActive ? ticks : 1;
        _heartbeats.Tick(replicas, isBatch: ticks > 1);
        return _ticksUntilNext = ticks;
    }

    /// <inheritdoc cref="ReplicaTicks.ReportUnreachable"/>
    public void ReportUnreachable(int node) => _ticks.ReportUnreachable(node);

    /// <summary>Raises the feature level as far as all members know. The system group's loop calls <paramref name="done"/>.</summary>
    public void RaiseLevel(Action<RaiseOutcome> done)
    {
        if (Find(0) is { } system)
        {
            system.Do(r => _levels.Raise(r, _records.Level, done));
        }
        else
        {
            done(RaiseOutcome.NotAgreed);
        }
    }

    /// <summary>The log has been flushed: messages that waited for it can leave.</summary>
    public void LogFlushed() => _flushWaiters.Release();

    /// <inheritdoc/>
    public void ScheduleWhenDurable(Replica replica, long sequence) => _flushWaiters.Add(replica, sequence);

    /// <inheritdoc/>
    public ulong CalendarMs(ImmutableSortedSet<int> voters) => _wallClock.NowMs(voters);

    /// <inheritdoc/>
    public bool HasHistory(ulong id) => Histories.History.Match(id, History.Id);

    /// <inheritdoc/>
    public bool MayJoin(int node) => _options.Peers.Contains(node) || _records.Registry.Addresses.ContainsKey(node);

    /// <inheritdoc/>
    public void WriteToLeader(uint group, ReadOnlyMemory<byte> batch, Action<Outcome> completed) => _writer.Write(group, batch, completed);

    /// <inheritdoc/>
    public void Schedule(Replica replica) => _scheduler.Schedule(replica);

    /// <inheritdoc/>
    public void RunCopyStep(Action step) => _scheduler.RunCopyStep(step);

    /// <inheritdoc/>
    public void AfterStateFlush(Action flushed)
    {
        Checkpoints.AfterNextFlush(flushed);
        _scheduler.StateGathered();
    }

    /// <inheritdoc/>
    public void JoinedCluster(ulong clusterId)
    {
        _identity.JoinCluster(clusterId);
        _transport.UseCluster(clusterId);
    }

    /// <inheritdoc/>
    public void ReplicaRetired(uint group)
    {
        _replicas.Retired(group);
        _scheduler.ReplicasOutdated();
    }

    /// <inheritdoc/>
    public void Recovered(uint group)
    {
        if (group == 0)
        {
            _levels.Recovered();
        }
    }

    /// <inheritdoc/>
    public void StateChanged(uint group, StateMachine state)
    {
        if (group == 0)
        {
            ReadRecords(state);
            _scheduler.SystemChanged();
        }
    }

    /// <inheritdoc/>
    public void Dispose()
    {
        foreach (Replica replica in Replicas)
        {
            replica.Dispose();
        }

        _engine.Dispose();
        Log.Dispose();
    }

    /// <exception cref="AbandonedHistoryException">The node has met a later history, and cannot join it.</exception>
    private HistoryFile LoadHistory(NodeDevices devices)
    {
        var known = HistoryFile.Load(devices.Disk, _options.DataDirectory, Identity);
        return known.Successor is null
            ? known
            : new HistoryJoin(Identity, known, Log, devices.Engine.Value).Run(_identity, devices.Disk, _options.DataDirectory);
    }

    /// <summary>Follows the decisions in the system group: the feature level, and the data groups of a new catalogue.</summary>
    private void ReadRecords(StateMachine state)
    {
        SystemCatalog? catalog = _records.Read(state);
        _historyRecord.Read(state);
        if (_records.Level.Level > 0 || Identity.Level > 0)
        {
            UseLevel(_records.Level.Level);
        }

        if (catalog is null)
        {
            return;
        }

        if (!string.Equals(catalog.Name, _options.ClusterName, StringComparison.Ordinal))
        {
            throw new NodeStartException(
                $"The data directory {_options.DataDirectory} belongs to the cluster '{catalog.Name}', but the configuration file says "
                    + $"[cluster] name = \"{_options.ClusterName}\". Correct the name or use another data directory; nothing was changed."
            );
        }

        bool isFirst = !Catalog.IsBootstrapped;
        _records.Use(catalog);
        if (isFirst)
        {
            _replicas.OpenDataGroups();
        }

        _scheduler.ReplicasOutdated();
    }

    private void Deliver(uint group, Message message)
    {
        if (message.Kind == MessageKind.NodeHeartbeat)
        {
            _heartbeats.Receive(_replicas.All, message);
        }
        else if (Find(group) is { } replica)
        {
            History.NoteDelivery(message);
            replica.Receive(message);
        }
        else if (
            group <= Catalog.Groups.Length
            && (message.Kind == MessageKind.RecoveryVote || (message.Kind == MessageKind.PreVote && !Catalog.IsOn(group, message.To)))
        )
        {
            // A recovery needs the answer of every node. It only begins if a voter that has lost its data answers a candidate. The group's
            // next leader removes the replica again.
            _replicas.Request(group);
            _scheduler.ReplicasOutdated();
        }
        else if (DigestMessage.IsDispute(message) && group <= Catalog.Groups.Length && !Catalog.IsOn(group, message.To))
        {
            // The sender applies no entry until all voters have answered, so it may never apply the one that has removed this node.
            _transport.Send(group, DigestMessage.WithoutReplica(message));
            _transport.Flush();
        }
    }

    private void UseLevel(int level)
    {
        if (_identity.RaiseLevel(level) is { } reached)
        {
            _level = reached;
        }
    }

    /// <summary>Runs in the system group's loop. It also repeats a change of level for which there was no free space.</summary>
    private void KeepLevel(ReplicaLoop system)
    {
        _levels.Tick(system, _records.Level);

        // Peers take a history as proof that the cluster has reached that level.
        if (History.Own is not null || _records.Level.Level >= FeatureLevels.Oldest)
        {
            _historyRecord.Tick(system);
        }

        if (_records.Level.Level > Identity.Level)
        {
            UseLevel(_records.Level.Level);
        }
    }
}
