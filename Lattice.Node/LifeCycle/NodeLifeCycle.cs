using Lattice.Archive.Backups;
using Lattice.Core.Catalog;
using Lattice.Core.Disk;
using Lattice.Core.Divergences;
using Lattice.Core.Histories;
using Lattice.Core.Hosting;
using Lattice.Core.Reports;
using Lattice.Core.Startup;
using Lattice.Core.Storage;
using Lattice.Node.Divergences;
using Lattice.Node.Hosting;
using Lattice.Node.Standby;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Logging.Abstractions;

namespace Lattice.Node.LifeCycle;

/// <summary>
/// Lets a node follow, and opens, serves, halts, rebuilds and restores it, in the order of <see cref="NodePhase"/>. The command line, a
/// silo and the simulator all drive this class. The lock of the data directory keeps those of different processes apart. A crash at any
/// point leaves a directory with which the next start either goes on, or which it refuses with a remedy.
/// </summary>
public sealed partial class NodeLifeCycle(NodeInfo node, IDisk disk, TimeProvider time, ILogger logger) : IAsyncDisposable
{
    private static readonly TimeSpan MajorityInterval = TimeSpan.FromSeconds(2);

    private readonly DivergenceMark _mark = new(node.Settings, disk);
    private readonly AutomaticRebuild _automatic = new(node.Settings, disk, time);
    private readonly RecoverySteps _steps = new(node.Settings, disk, time);
    private readonly Lock _gate = new();
    private volatile NodePhase _phase;
    private volatile TaskCompletionSource _nextRebuild = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private Task _rebuild = Task.CompletedTask;
    private volatile StandbyNode? _standby;
    private INodeEquipment? _equipment;
    private IDirectoryLock? _held;
    private IStateEngine? _engine;
    private ReplicaHost? _replicas;

    internal NodePhase Phase => _phase;

    /// <summary>The same object from the opening on, also after a rebuild.</summary>
    public ReplicaHost Replicas => _replicas ?? throw new InvalidOperationException("The node's data is not open.");

    /// <summary>Completes when the node next serves again after a rebuild.</summary>
    internal Task NextRebuild => _nextRebuild.Task;

    /// <summary>For a tool that restores or clears a node of this machine, and does not open it.</summary>
    public static NodeLifeCycle OfStoppedNode(NodeSettings settings) =>
        new(new NodeInfo(settings, TimeProvider.System.GetUtcNow()), new PhysicalDisk(), TimeProvider.System, NullLogger.Instance);

    /// <inheritdoc cref="NodeRestore.Run"/>
    public RestoredNode Restore(BackupFile backup, RestoreOptions options, IPassProgress? progress, CancellationToken cancellation)
    {
        Require(NodePhase.Closed);
        return new NodeRestore(node.Settings, disk, options, new RestoreProgress(progress, cancellation)).Run(backup, time.GetUtcNow());
    }

    /// <summary>Makes the check of a restore that needs no backup, before a long download.</summary>
    /// <exception cref="RestoreException">The data directory cannot be replaced.</exception>
    public void RequireReplaceable() => NodeRestore.ThrowIfNotReplaceable(node.Settings, disk);

    /// <summary>Makes the check of a restore that needs only the backup's cluster, before a long download.</summary>
    /// <param name="source">The address of the backup, for the message.</param>
    /// <exception cref="RestoreException">The backup is of another cluster.</exception>
    public void RequireFit((string Name, ulong Id) cluster, string source, RestoreOptions options) =>
        new RestoreChecks(node.Settings, disk, options).RequireFit(cluster, source);

    /// <summary>Moves the data of a diverged node aside, so that it receives all data from the others at its next start.</summary>
    /// <param name="who">The operator, for the audit trail.</param>
    /// <returns>The folder that keeps the data; null if the node has no divergence report, and nothing was changed.</returns>
    /// <exception cref="DataDirectoryInUseException">The node runs.</exception>
    public string? ClearDivergence(string who)
    {
        Require(NodePhase.Closed);
        using IDirectoryLock held = disk.Directories.Lock(node.DataDirectory);

        // Another command or a start may have cleared it before this lock. Clearing again would delete the data that they have kept.
        return _mark.Exists ? _mark.Clear(who, time.GetUtcNow()) : null;
    }

    /// <summary>
    /// Locks and opens the data directory. A node of a standby follows first. Otherwise this waits only if a diverged node has to ask the
    /// others before it is rebuilt.
    /// </summary>
    /// <param name="standby">Null if the host cannot run a standby.</param>
    /// <exception cref="UnclearedDivergenceException">The node has diverged, earlier or in the check of this start.</exception>
    public async Task OpenAsync(INodeEquipment equipment, IStandbyEquipment? standby = null)
    {
        Require(NodePhase.Closed);
        _equipment = equipment;
        new RestoreStaging(node.Settings, disk).PrepareStart();
        disk.CreateDirectory(node.DataDirectory);
        _held = disk.Directories.Lock(node.DataDirectory);
        try
        {
            _replicas =
                standby is null || node.Standby is null
                    ? await OpenDataAsync().ConfigureAwait(false)
                    : await OpenAfterFollowingAsync(standby).ConfigureAwait(false);
            _phase = NodePhase.Open;
        }
        catch (DiskFullException e)
        {
            ReleaseData();
            throw new DiskFullException(DescribeFullStart(e), e);
        }
        catch
        {
            ReleaseData();
            throw;
        }
    }

    /// <inheritdoc cref="Admission.FollowedTokens"/>
    internal SystemValue? FindFollowedTokens() => _standby?.Tokens;

    /// <inheritdoc cref="INodeStart.ServeAsync"/>
    internal Task ServeAsync(
        DivergenceHalt halt,
        IReadOnlyList<IRebuildParticipant> participants,
        Action<Exception> failed,
        CancellationToken stopping
    )
    {
        Require(NodePhase.Open);
        Replicas.Undecided += divergence => _ = Task.Run(() => halt.ExplainUndecidedAsync(divergence), CancellationToken.None);
        Replicas.Start();
        _phase = NodePhase.Serving;
        return SuperviseAsync(halt, participants, failed, stopping);
    }

    /// <summary>Precedes a stop of the replicas. The host has cancelled the rebuild, so this takes a moment at most.</summary>
    internal async Task WaitForRebuildAsync()
    {
        Task rebuild;
        lock (_gate)
        {
            rebuild = _rebuild;
        }

        await rebuild.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
    }

    public async ValueTask DisposeAsync()
    {
        _phase = NodePhase.Ended;
        try
        {
            if (_replicas is not null)
            {
                await _replicas.DisposeAsync().ConfigureAwait(false);
            }
        }
        finally
        {
            ReleaseData();
        }
    }

    private void Require(NodePhase phase)
    {
        if (_phase != phase)
        {
            throw new InvalidOperationException($"The node is in the phase {_phase}, and this step needs {phase}.");
        }
    }

    private string DescribeFullStart(DiskFullException cause)
    {
        string remedy = new DivergedData(disk, node.DataDirectory).FindLargeFolder() is { } kept
            ? $"It keeps its data from before a divergence in {kept}. Move that folder to another volume or free other space"
            : $"Free space on the volume of {node.DataDirectory}";
        return $"Node {node.Node} cannot start without free space. {cause.Message} {remedy}, then start the node again.";
    }

    private async Task<ReplicaHost> OpenDataAsync()
    {
        RefuseDataOfStandby();
        await SettleDivergenceAsync().ConfigureAwait(false);
        return OpenReplicas();
    }

    /// <summary>A node with the data of a cluster serves it, unless a promotion has ended its history.</summary>
    private async Task<ReplicaHost> OpenAfterFollowingAsync(IStandbyEquipment equipment)
    {
        AbandonedHistoryException? abandoned = null;
        if (!StandbyNode.IsDue(node, disk))
        {
            try
            {
                return await OpenDataAsync().ConfigureAwait(false);
            }
            catch (AbandonedHistoryException e) when (e.Promoted is not null)
            {
                Interlocked.Exchange(ref _engine, null)?.Dispose();
                abandoned = e;
            }
        }

        await FollowAsync(equipment, abandoned).ConfigureAwait(false);
        return await OpenDataAsync().ConfigureAwait(false);
    }

    private async Task FollowAsync(IStandbyEquipment equipment, AbandonedHistoryException? abandoned)
    {
        var standby = new StandbyNode(node, equipment.Devices);
        await using (standby.ConfigureAwait(false))
        {
            standby.Open(abandoned);
            (_standby, _phase) = (standby, NodePhase.Following);
            await equipment.ListenWhileAsync(standby, standby.RunAsync).ConfigureAwait(false);
            _standby = null;
        }
    }

    /// <summary>Such nodes would begin an empty cluster.</summary>
    private void RefuseDataOfStandby()
    {
        if (StandbyFile.Exists(disk, node.DataDirectory))
        {
            throw new NodeStartException(
                $"{node.DataDirectory} has the data of a standby. To let it serve, start the node with 'lattice start' and its [standby] "
                    + "source, and run 'lattice admin promote'. To begin an empty cluster, move the directory aside. Nothing was changed."
            );
        }
    }

    private void ReleaseData()
    {
        Interlocked.Exchange(ref _engine, null)?.Dispose();
        Interlocked.Exchange(ref _held, null)?.Dispose();
    }

    // Lazy, because the replicas first check the node's identity and log, and may delete the state.
    private Lazy<IStateEngine> NewEngine() => new(() => _engine = _equipment!.OpenEngine());

    private ReplicaHost OpenReplicas()
    {
        try
        {
            return ReplicaHost.Open(_equipment!.Options, _equipment.DevicesWith(NewEngine()));
        }
        catch (StateDivergenceException e)
        {
            new DivergenceReporter(node, disk, time, logger).ReportAtStart(e.Divergence);
            bool rebuildsLater = _automatic.IsAllowed && _mark.IsUncleared;
            string message = rebuildsLater
                ? $"Node {node.Node} has found a state divergence while it started, and rebuilds itself at its next start. "
                    + $"The report is {_mark.ReportPath}."
                : _steps.DescribeStop();
            throw new UnclearedDivergenceException(message) { IsNew = true, RebuildsLater = rebuildsLater };
        }
    }

    /// <summary>Returns when the data directory has no divergence report.</summary>
    private async Task SettleDivergenceAsync()
    {
        if (!_mark.Exists)
        {
            return;
        }

        if (!_mark.IsUncleared)
        {
            _mark.Clear("an operator who deleted the node's log", time.GetUtcNow(), withSnapshots: false);
            return;
        }

        if (!_automatic.IsAllowed)
        {
            throw new UnclearedDivergenceException(_steps.DescribeStop());
        }

        if (await _automatic.TryClearAsync(_equipment!.Peers).ConfigureAwait(false) is { } missing)
        {
            throw new UnclearedDivergenceException($"{missing} Nothing was changed.") { RebuildsLater = true };
        }
    }

    private async Task SuperviseAsync(
        DivergenceHalt halt,
        IReadOnlyList<IRebuildParticipant> participants,
        Action<Exception> failed,
        CancellationToken stopping
    )
    {
        try
        {
            while (await HaltAsync(halt, failed).ConfigureAwait(false))
            {
                await BeginRebuild(participants, stopping).ConfigureAwait(false);
            }
        }
        catch (OperationCanceledException) when (stopping.IsCancellationRequested)
        {
            // The report is still in its place, so the next start goes on with the rebuild.
        }
        catch (AbandonedHistoryException e)
        {
            LogAbandoned(e.HasLaterWrites ? LogLevel.Critical : LogLevel.Warning, e.Message);
            failed(e);
        }
        catch (Exception e)
        {
            LogNotRebuilt(e);
            failed(e);
        }
    }

    /// <summary>Waits for a failure of the replicas. Returns whether the node opens its data again.</summary>
    private async Task<bool> HaltAsync(DivergenceHalt halt, Action<Exception> failed)
    {
        Exception reason = await Replicas.Fatal.ConfigureAwait(false);
        _phase = NodePhase.Halted;
        if (reason is HistoryEndedException)
        {
            LogHistoryEnded(reason.Message);
            return true;
        }

        if (reason is not StateDivergenceException diverged)
        {
            failed(reason);
            return false;
        }

        if (!_automatic.IsAllowed)
        {
            // Before the report, so that the exit code is correct even if something else ends the process meanwhile.
            failed(reason);
            await halt.ExplainAsync(diverged.Divergence).ConfigureAwait(false);
            return false;
        }

        await halt.ExplainAsync(diverged.Divergence).ConfigureAwait(false);
        if (!_mark.IsUncleared)
        {
            // The report could not be written. Without it, a crash during the rebuild would leave a part of the data in use.
            failed(reason);
            return false;
        }

        LogRebuilds();
        return true;
    }

    /// <summary>With the lock, a stop either waits for this rebuild or prevents it.</summary>
    private Task BeginRebuild(IReadOnlyList<IRebuildParticipant> participants, CancellationToken stopping)
    {
        lock (_gate)
        {
            stopping.ThrowIfCancellationRequested();
            return _rebuild = RebuildAsync(participants, stopping);
        }
    }

    private async Task RebuildAsync(IReadOnlyList<IRebuildParticipant> participants, CancellationToken stopping)
    {
        _phase = NodePhase.Rebuilding;
        await TellAsync(participant => participant.BeforeCloseAsync(stopping)).ConfigureAwait(false);
        await CloseReplicasAsync(stopping).ConfigureAwait(false);
        await TellAsync(participant => participant.AfterCloseAsync(stopping)).ConfigureAwait(false);
        if (await Replicas.Fatal.ConfigureAwait(false) is StateDivergenceException)
        {
            await ClearWithMajorityAsync(stopping).ConfigureAwait(false);
        }

        Replicas.Reopen(NewEngine());
        await TellAsync(participant => participant.AfterReopenAsync(stopping)).ConfigureAwait(false);
        _phase = NodePhase.Serving;
        Interlocked.Exchange(ref _nextRebuild, new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously)).SetResult();

        async Task TellAsync(Func<IRebuildParticipant, Task> step)
        {
            foreach (IRebuildParticipant participant in participants)
            {
                await step(participant).ConfigureAwait(false);
            }
        }
    }

    /// <summary>Also waits for readers of the state, such as a backup.</summary>
    private async Task CloseReplicasAsync(CancellationToken stopping)
    {
        await Replicas.CloseAsync().ConfigureAwait(false);
        IStateEngine engine = Interlocked.Exchange(ref _engine, null)!;
        engine.Dispose();
        await engine.Closed.WaitAsync(stopping).ConfigureAwait(false);
    }

    private async Task ClearWithMajorityAsync(CancellationToken stopping)
    {
        string? logged = null;
        while (await _automatic.TryClearAsync(_equipment!.Peers).ConfigureAwait(false) is { } missing)
        {
            if (missing != logged)
            {
                LogWaits(missing);
                logged = missing;
            }

            await Task.Delay(MajorityInterval, time, stopping).ConfigureAwait(false);
        }
    }

    [LoggerMessage(
        Level = LogLevel.Warning,
        Message = "The node rebuilds itself. Its process keeps running, and the other nodes answer its requests"
    )]
    private partial void LogRebuilds();

    [LoggerMessage(Level = LogLevel.Warning, Message = "{Reason} The node checks whether it can join")]
    private partial void LogHistoryEnded(string reason);

    [LoggerMessage(Message = "{Reason}")]
    private partial void LogAbandoned(LogLevel level, string reason);

    [LoggerMessage(Level = LogLevel.Error, Message = "{Reason}")]
    private partial void LogWaits(string reason);

    [LoggerMessage(Level = LogLevel.Critical, Message = "The node could not rebuild itself, and stops. Its next start tries again")]
    private partial void LogNotRebuilt(Exception reason);
}
