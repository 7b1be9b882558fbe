using System.Diagnostics.CodeAnalysis;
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
using Lattice.Core.Threading;

namespace Lattice.Core.Hosting;

/// <summary>
/// One opening of a node's data: <see cref="NodeCore"/> with its worker threads, its clock, and the threads that flush the log, flush the
/// state and make checkpoints. A <see cref="ReplicaHost"/> has another one after a rebuild.
/// </summary>
[SuppressMessage("Design", "CA1001", Justification = "StopAsync disposes of the threads, in the order that they need.")]
internal sealed class ReplicaRuntime
{
    private const int CopyThreads = 4;

    private readonly ReplicaHostOptions _options;
    private readonly TimeProvider _time;
    private readonly ReplicaHostLog _log;
    private readonly NodeMetrics _metrics;
    private readonly IReplicaDriver? _driver;
    private readonly ReplicaWorkers _workers;
    private readonly DiskTaskThread _stateFlush;
    private readonly WorkPool _copies;
    private readonly WorkPool _readers;
    private readonly CheckpointThread _checkpoints;
    private readonly SnapshotThread _snapshots;
    private readonly DiskSpaceLog _space;
    private readonly NodeConditionLog _conditions;
    private readonly TaskCompletionSource<Exception> _fatal = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private LogWriter? _logWriter;
    private TickThread? _ticks;
    private int _stopped;

    public ReplicaRuntime(
        ReplicaHost host,
        ReplicaHostOptions options,
        ReplicaHostDevices devices,
        ReplicaHostLog log,
        NodeMetrics metrics,
        LeaderWriter writer
    )
    {
        (_options, _time, _log, _metrics) = (options, devices.Time, log, metrics);
        _driver = devices.Driver;
        OpenedAt = _time.GetUtcNow();
        _workers = new ReplicaWorkers(options.WorkerThreads, _time, devices.Transport, Fail, devices.Sockets);
        _stateFlush = new DiskTaskThread("lattice-state", FailDiverged);
        _copies = new WorkPool("lattice-copies", CopyThreads, FailDiverged);
        _readers = new WorkPool("lattice-prefetch", Prefetcher.Readers, FailDiverged);
        var ballast = new BallastFile(devices.Disk, options.Node);
        ballast.DeleteIfNeeded();
        INodeScheduler scheduler = new Scheduler(host, this);
        scheduler = _driver?.Intercept(scheduler) ?? scheduler;
        Core = NodeCore.Open(
            options.Node,
            new NodeDevices(devices.Disk, devices.Engine, _time, devices.Random, devices.Transport, scheduler, devices.Lamport)
            {
                Timings = metrics.Timings,
                Writer = writer,
                Progress = devices.Progress,
            }
        );
        LogObserver = new HostLogObserver(Core, metrics, log, Fail);
        var snapshots = new SnapshotFileStore(Core, options.Node, devices.Disk, _time);
        _snapshots = new SnapshotThread(snapshots, options.CheckpointInterval, () => LogObserver.Bytes, FailDiverged);
        _checkpoints = new CheckpointThread(Core, options, _snapshots, ballast, FailDiverged);
        _space = new DiskSpaceLog(Core.Space, devices.Logger);
        _conditions = new NodeConditionLog(Core, options.Node.DataDirectory, devices.Logger);
        Storage = new StorageParts(
            Core,
            snapshots,
            new ScrubThread(Core, options, devices.Disk, _time, FailDiverged),
            devices.Engine.Value
        );
        Administration = new NodeAdministration(host, Storage, options.Node, devices, log, new LogCompaction(Core, ballast, _time));
        var purge = new DiskPurge(Storage, options.Node, devices.Disk, _time, writer);
        Placement = new NodePlacement(Core, devices, options.Node.DataDirectory, Storage.Scrub, purge, FailDiverged);
        Evidence = new NodeEvidence(Core, Fatal);
    }

    public DateTimeOffset OpenedAt { get; }

    public NodeCore Core { get; }

    public StorageParts Storage { get; }

    public HostLogObserver LogObserver { get; }

    public NodeAdministration Administration { get; }

    public NodePlacement Placement { get; }

    public NodeEvidence Evidence { get; }

    /// <inheritdoc cref="ReplicaHost.Fatal"/>
    public Task<Exception> Fatal => _fatal.Task;

    /// <inheritdoc cref="ReplicaHost.HasLeft"/>
    public bool HasLeft { get; private set; }

    /// <inheritdoc cref="ReplicaHost.Start"/>
    public void Start()
    {
        _log.Recovered(Core.Log.Recovery.Segments, Core.Log.Recovery.Entries, Core.Log.Recovery.TornBytes);
        if (_driver is not null)
        {
            _driver.Start(Core);
            return;
        }

        _workers.Start();
        _logWriter = new LogWriter(Core.Log, _time, LogObserver);
        _stateFlush.Start(Core.Checkpoints.FlushMemTables);
        Placement.Start();
        _checkpoints.Start();
        _snapshots.Start();
        Storage.Scrub.Start();
        _ticks = new TickThread(Tick, _options.Node.Replica.TickInterval, _time, Fail);
    }

    /// <inheritdoc cref="ReplicaHost.HandOverAsync"/>
    public Task HandOverAsync(CancellationToken cancellation)
    {
        Core.IsLeaving = true;
        return _ticks is null || Volatile.Read(ref _stopped) != 0
            ? Task.CompletedTask
            : new HostShutdown(Core, _options, _time, Fatal).TransferLeadershipsAsync(cancellation);
    }

    /// <inheritdoc cref="ReplicaHost.StopAsync"/>
    public async Task StopAsync(CancellationToken cancellation)
    {
        if (Interlocked.Exchange(ref _stopped, 1) != 0)
        {
            return;
        }

        Storage.Scrub.Dispose();
        Placement.Dispose();
        if (_ticks is not null)
        {
            await LeaveGroupsAsync(_ticks, cancellation).ConfigureAwait(false);
        }

        HasLeft = true;
        _driver?.Stop();
        _checkpoints.Dispose();
        _snapshots.Dispose();
        _workers.Dispose();
        _copies.Dispose();
        _readers.Dispose();
        _stateFlush.Dispose();
        if (!Fatal.IsCompleted)
        {
            foreach (Replica replica in Core.Replicas)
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
                Core.Checkpoints.Run();
            }
        }
        catch (DiskFullException)
        {
            // The log holds what the state could not take. It is applied again when the node starts.
            return;
        }
        finally
        {
            Core.Dispose();
        }
    }

    /// <summary>Stops after a divergence, and then answers like a node without replicas, because the process goes on.</summary>
    public async Task CloseAsync()
    {
        Placement.AvoidsRecoveringReplicas = true;
        Administration.Close();
        await StopAsync(CancellationToken.None).ConfigureAwait(false);
        Core.AbandonReplicas();
    }

    /// <summary>The groups need the clock until they have transferred their leaderships.</summary>
    private async Task LeaveGroupsAsync(TickThread clock, CancellationToken cancellation)
    {
        var shutdown = new HostShutdown(Core, _options, _time, Fatal);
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
        int next = Core.Tick();
        _workers.FlushAfterTick();
        _space.LogChanges();
        _conditions.LogChanges();
        return next;
    }

    /// <summary>Fences what a finding outside of the loops belongs to: a group, or all that the node holds.</summary>
    public void FailDiverged(Exception reason)
    {
        if (reason is not StateDivergenceException { Divergence: var divergence })
        {
            Fail(reason);
            return;
        }

        Diverged(divergence);
        foreach (Replica replica in Core.Replicas.Where(r => divergence.Group is null || r.Group == divergence.Group))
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
        if (_fatal.TrySetResult(reason) && reason is not HistoryEndedException)
        {
            _log.Fatal(reason.Message, reason);
        }
    }

    private sealed class Scheduler(ReplicaHost host, ReplicaRuntime runtime) : INodeScheduler
    {
        public void Schedule(Replica replica) => runtime._workers.Schedule(replica);

        public void QuiescenceEnded() => runtime._ticks?.WakeEarly();

        public void StateGathered() => runtime._stateFlush.Wake();

        public void RunCopyStep(Action step) => runtime._copies.Run(step);

        public void RunReads(Action reads) => runtime._readers.Run(reads);

        // Null while the node opens. The start updates the replicas then.
        public void ReplicasOutdated() => runtime.Placement?.Wake();

        public void LeaderChanged(uint group, int leader) => host.OnLeaderChanged(group, leader);

        public void MoveFailed(Exception reason) => runtime._log.MoveFailed(reason);

        public void CleanupFailed(Exception reason) => runtime._log.CleanupFailed(reason);

        public void SystemChanged() => host.OnSystemChanged();

        public void SnapshotWaits(uint group) => runtime._log.SnapshotWaits(group);

        public void SnapshotInstalled(uint group, LogPosition position) => runtime._log.SnapshotInstalled(group, position.Index);

        public void Verified(TimeSpan took)
        {
            runtime._metrics.Verified(took);
            runtime._log.Verified(took);
        }

        public void Undecided(Divergence divergence)
        {
            runtime._metrics.Diverged();
            host.OnUndecided(divergence);
        }

        public void Diverged(Divergence divergence) => runtime.Diverged(divergence);
    }
}
