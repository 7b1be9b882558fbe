using System.Globalization;
using Lattice.Core.Catalog;
using Lattice.Core.Consensus;
using Lattice.Core.Disk;
using Lattice.Core.Divergences;
using Lattice.Core.Groups;
using Lattice.Core.Histories;
using Lattice.Core.Log;
using Lattice.Core.Maintenance;
using Lattice.Core.Monitoring;
using Lattice.Core.Replication;
using Lattice.Core.Sharding;
using Lattice.Core.Startup;
using Lattice.Core.Storage;
using Lattice.Core.Telemetry;
using Lattice.Core.Tracing;
using Lattice.Core.Upgrade;
using Lattice.Grains.Requests;
using Lattice.Protocol.Requests;

namespace Lattice.Core.Hosting;

/// <summary>The replicas of a node in production, as the rest of the node sees them. All members may be called from any thread.</summary>
public sealed class ReplicaHost : IAsyncDisposable
{
    private readonly ReplicaHostOptions _options;
    private readonly ReplicaHostDevices _devices;
    private readonly ReplicaHostLog _log;
    private readonly NodeMetrics _metrics;
    private readonly LeaderWriter _writer = new();
    private volatile ReplicaRuntime _runtime;
    private volatile ClusterRecords? _formerRecords;

    private ReplicaHost(ReplicaHostOptions options, ReplicaHostDevices devices)
    {
        (_options, _devices) = (options, devices);
        _log = new ReplicaHostLog(devices.Logger, devices.Time);
        _metrics = new NodeMetrics(devices.Meter, devices.Time);
        _runtime = new ReplicaRuntime(this, options, devices, _log, _metrics, _writer);
        NodePlacement.AddMetrics(devices.Meter, () => Placement);
        ReplicaMetrics.AddTo(devices.Meter, () => Core);
        DiskMetrics.AddTo(devices.Meter, () => Core.Space.Latest, () => Core.DiskFull);
        StorageMetrics.AddTo(devices.Meter, () => _runtime.Storage, devices.Time);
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
        get => Core.Layer;
        set => Core.Layer = value;
    }

    /// <inheritdoc cref="LogHold.Archived"/>
    public IReadOnlyDictionary<uint, ulong> Archived
    {
        set => Core.Hold.Archived = value;
    }

    /// <summary>While it is closed, the data groups on this node answer no client.</summary>
    public ArchiveGate ArchiveGate => Core.ArchiveGate;

    /// <summary>Whether the cluster pauses for the promotion of a standby, as applied here.</summary>
    public bool IsPaused => Core.Records.PausedHistory is not 0 and var history && Core.HasHistory(history);

    /// <inheritdoc cref="ClusterRecords.PauseRevision"/>
    public ulong PauseRevision => Core.Records.PauseRevision;

    /// <summary>Milliseconds since 1970 by the clocks of most nodes.</summary>
    public ulong CalendarMs => Core.CalendarMs(Records.Members.Voters);

    public IDisk Disk => _devices.Disk;

    public Random Random => _devices.Random;

    /// <summary>When the data was opened: at the start, or for a rebuild.</summary>
    public DateTimeOffset OpenedAt => _runtime.OpenedAt;

    /// <summary>Whether the replicas have stopped to answer, because the node shuts down or has diverged.</summary>
    public bool HasLeft => _runtime.HasLeft;

    /// <summary>Operators' actions.</summary>
    public NodeAdministration Administration => _runtime.Administration;

    /// <summary>The groups that are on this node.</summary>
    public NodePlacement Placement => _runtime.Placement;

    /// <summary>Comparisons with other nodes.</summary>
    public NodeEvidence Evidence => _runtime.Evidence;

    /// <summary>Completes with the reason when the node has to stop: a failed disk, a broken invariant, a damaged file.</summary>
    public Task<Exception> Fatal => _runtime.Fatal;

    public VerificationFigures Verification => _metrics.Verification;

    /// <summary>Recent events of this node.</summary>
    public CausalTrace Trace => Core.Trace;

    /// <summary>Groups and slots, as applied here.</summary>
    public SystemCatalog Catalog => Records.Catalog;

    /// <inheritdoc cref="ClusterRecords.NextCatalog"/>
    public Task NextCatalog => Records.NextCatalog;

    /// <summary>The feature level at which this node works.</summary>
    public int Level => Core.Level;

    /// <summary>Id of the node's history; 0: none.</summary>
    public ulong HistoryId => Core.History.Id;

    /// <summary>The node that shall lead, as applied here.</summary>
    public LeaderPreference Preference => Records.Preference;

    /// <summary>Nodes that an operator added, as applied here.</summary>
    public NodeRegistry Registry => Records.Registry;

    /// <summary>The cluster's access tokens, as applied here; the same object until they change.</summary>
    public SystemValue Tokens => Records.Tokens;

    /// <summary>The protections that every node needs, as applied here.</summary>
    public SystemValue Protections => Records.Protections;

    /// <summary>Free space on the node's volume.</summary>
    public VolumeSpace Space => Core.Space.Latest;

    /// <summary>Progress of the scrub.</summary>
    public ScrubStatus Scrub => _runtime.Storage.Scrub.Status;

    /// <summary>Size of all files of the node, some seconds ago.</summary>
    public long DirectoryBytes => Core.Sizes.DirectoryBytes;

    internal NodeCore Core => _runtime.Core;

    public INodeHistory History => Core.History;

    public PeerHistories PeerHistories => Core.PeerHistories;

    internal long LoggedBytes => _runtime.LogObserver.Bytes;

    /// <summary>A rebuild keeps the former records until the replica votes again, so that shard map and tokens never go back.</summary>
    private ClusterRecords Records
    {
        get
        {
            if (_formerRecords is not null && _runtime is { Fatal.IsCompleted: false } runtime && Votes(runtime.Core))
            {
                _formerRecords = null;
            }

            return _formerRecords ?? Core.Records;

            static bool Votes(NodeCore core) => core.Catalog.IsBootstrapped && core.Find(0)?.Status.Role <= RaftRole.Leader;
        }
    }

    /// <summary>Opens the node's data, which the caller has locked. Nothing runs before <see cref="Start"/>.</summary>
    /// <exception cref="NodeStartException">The data directory belongs to another node, or its parts do not fit together.</exception>
    /// <exception cref="LogCorruptException">The log is damaged.</exception>
    public static ReplicaHost Open(ReplicaHostOptions options, ReplicaHostDevices devices) => new(options, devices);

    /// <summary>Has the replicas take part in their groups from here on.</summary>
    public void Start() => _runtime.Start();

    /// <summary>Takes a frame of a peer. Damaged frames are dropped and logged.</summary>
    public void Receive(ReadOnlyMemory<byte> frame)
    {
        try
        {
            Core.Receive(frame);
        }
        catch (MessageFormatException e)
        {
            _log.BadFrame(e, Core.DroppedFrames);
        }
    }

    /// <summary>The node's process seems to be gone: groups that it leads elect another leader soon.</summary>
    public void PeerDown(int node)
    {
        Core.DoInAll(r => r.Raft.ReportPeerDown(node));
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
    public void PeerUnreachable(int node) => Core.ReportUnreachable(node);

    /// <summary>Has a write batch replicated, made durable and executed.</summary>
    /// <param name="group">The group.</param>
    /// <param name="batch">A write batch (<c>docs/internals/wire-format.md</c>), not changed afterwards.</param>
    /// <returns>The outcome; never faulted.</returns>
    public Task<Outcome> WriteAsync(uint group, ReadOnlyMemory<byte> batch)
    {
        if (Core.Find(group) is not { } replica)
        {
            return Task.FromResult(Outcome.Failed(OutcomeKind.NoSuchGroup));
        }

        var answer = new PendingAnswer();
        replica.Write(batch, answer.Complete, LatticeActivity.Caller);
        return answer.Task;
    }

    /// <summary>Answers a query batch from this node's replica; linearizable queries ask the leader for a read index first.</summary>
    /// <returns>The outcome; never faulted.</returns>
    public Task<Outcome> QueryAsync(uint group, ReadOnlyMemory<byte> batch, bool linearizable)
    {
        if (Core.Find(group) is not { } replica)
        {
            return Task.FromResult(Outcome.Failed(OutcomeKind.NoSuchGroup));
        }

        var answer = new PendingAnswer();
        replica.Query(batch, linearizable, answer.Complete);
        return answer.Task;
    }

    /// <summary>The group's leader as this node knows it; 0: none, or no such group.</summary>
    public int LeaderOf(uint group) => Core.Find(group)?.Status.Leader ?? 0;

    /// <summary>The status of this node's replica of a group; null: there is none.</summary>
    public ReplicaStatus? StatusOf(uint group) => Core.Find(group)?.Status;

    /// <summary>Whether a group may have lost entries since the cluster had an earlier history.</summary>
    public bool WasRecoveredSince(ulong history, uint group) => History.Own?.HasRecoveredSince(history, group) == true;

    /// <summary>Reports a finding of code that reads the node's state outside of its loops: the node has to stop.</summary>
    public void ReportFatal(Exception reason) => _runtime.FailDiverged(reason);

    /// <summary>
    /// Returns the slots that the catalog assigns to a group that this node leads, and that the group does not have. That only happens if
    /// groups were restored from different moments.
    /// </summary>
    public ILookup<uint, int> FindUnservedSlots()
    {
        SystemCatalog catalog = Catalog;
        Dictionary<uint, SlotSet?> led = Core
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

    /// <summary>False if one of the two nodes has no history yet, such as an empty one that is being added.</summary>
    public bool HasOtherHistoryThan(ulong other) => other != 0 && HistoryId != 0 && HistoryId != other;

    public HostStatus Status()
    {
        // Groups never leave the catalog. So a replica of one that it lacks is left over from a history that the cluster has abandoned.
        ReplicaStatus[] replicas = [.. Core.Replicas.Select(r => r.Status)];
        SystemCatalog catalog = Records.Catalog;
        ReplicaStatus[] known = Array.FindAll(replicas, replica => replica.Group <= catalog.Groups.Length);
        return new()
        {
            Identity = Core.Identity,
            Catalog = catalog,
            Level = Core.Level,
            ClusterLevel = Records.Level,
            Replicas = [.. known],
            NodesWithOtherHistory =
            [
                .. Core
                    .Replicas.SelectMany(r => r.Counters.Followers)
                    .Where(f => f.HasOtherHistory && f.RecentActive)
                    .Select(f => f.Node)
                    .Concat(known.Length < replicas.Length ? [Core.Identity.Node] : [])
                    .Distinct(),
            ],
            Watchers = Core.Replicas.Sum(r => r.Counters.Watchers),
            HistoryBytes = Core.Replicas.Sum(r => r.Counters.HistoryBytes),
            LogSegments = Core.Log.SegmentCount,
            Recovery = Core.Log.Recovery,
            LoggedBytes = LoggedBytes,
            Flushes = _runtime.LogObserver.Flushes,
            SyncTime = _runtime.LogObserver.SyncTime,
            DroppedFrames = Core.DroppedFrames,
            DiskFull = Core.DiskFull,
            CannotWrite = !Core.CanWrite,
            LogStall = Core.Stall.Duration,
            OlderPeers = Array.ConvertAll(Core.OlderPeers.All, OlderPeers.Describe),
            Strangers = [.. Core.Strangers.All.Keys.Order()],
            Volume = Core.Space.Latest,
        };
    }

    /// <summary>Transfers leaderships and declines further ones. The replicas follow until <see cref="StopAsync"/>.</summary>
    public Task HandOverAsync(CancellationToken cancellation) => _runtime.HandOverAsync(cancellation);

    /// <summary>Transfers leaderships, answers waiting requests, and makes everything durable.</summary>
    public Task StopAsync(CancellationToken cancellation = default) => _runtime.StopAsync(cancellation);

    /// <inheritdoc/>
    public async ValueTask DisposeAsync() => await StopAsync().ConfigureAwait(false);

    /// <summary>Releases the log and the state after a divergence. Until <see cref="Reopen"/>, the node has no replicas.</summary>
    public async Task CloseAsync()
    {
        uint[] groups = [.. Core.Replicas.Select(replica => replica.Group)];
        _formerRecords = Records;
        await _runtime.CloseAsync().ConfigureAwait(false);
        Array.ForEach(groups, group => OnLeaderChanged(group, leader: 0));
    }

    /// <summary>Opens the data directory again and starts. Not at the same time as <see cref="StopAsync"/>.</summary>
    public void Reopen(Lazy<IStateEngine> engine)
    {
        var next = new ReplicaRuntime(this, _options, _devices with { Engine = engine }, _log, _metrics, _writer);
        (next.Core.Layer, next.Placement.AvoidsRecoveringReplicas) = (Layer, true);
        next.Core.ArchiveGate = ArchiveGate;
        _runtime = next;
        next.Start();
    }

    internal void OnLeaderChanged(uint group, int leader) => LeaderChanged?.Invoke(group, leader);

    internal void OnSystemChanged() => SystemChanged?.Invoke();

    internal void OnUndecided(Divergence divergence) => Undecided?.Invoke(divergence);
}
