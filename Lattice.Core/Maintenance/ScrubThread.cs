using System.Globalization;
using Lattice.Core.Consensus;
using Lattice.Core.Disk;
using Lattice.Core.Divergences;
using Lattice.Core.Groups;
using Lattice.Core.Log;
using Lattice.Core.Replication;
using Lattice.Core.Snapshots;
using Lattice.Core.Startup;
using Lattice.Core.State;
using Lattice.Core.Threading;
using Lattice.Core.Verification;

namespace Lattice.Core.Maintenance;

/// <summary>
/// Continuously verifies the node's data in the background: rows against their checksums and digests, cached records, heads and
/// log entries, sealed log segments, and snapshot files. Limits its read rate, and runs at low priority.
/// </summary>
internal sealed class ScrubThread : IDisposable
{
    private static readonly TimeSpan ShortestRest = TimeSpan.FromSeconds(10);
    private static readonly TimeSpan LongestRest = TimeSpan.FromMinutes(5);
    private static readonly TimeSpan RestWithoutResources = TimeSpan.FromSeconds(1);

    // Even an empty group costs processor time, which the limit of the read rate does not cover.
    private static readonly TimeSpan RestPerGroup = TimeSpan.FromMilliseconds(200);

    // A file that is being overwritten changes within this time.
    private static readonly TimeSpan Settling = TimeSpan.FromSeconds(5);

    private readonly NodeCore _core;
    private readonly IDisk _disk;
    private readonly string _snapshots;
    private readonly Action<Exception> _fatal;
    private readonly CancellationTokenSource _stop = new();
    private readonly AutoResetEvent _demand = new(initialState: false);
    private readonly ScrubThrottle _throttle;
    private readonly Thread _thread;
    private readonly bool _isPeriodic;
    private readonly Lock _gate = new();
    private ScrubStatus _status = new(0, IsRunning: false, "", 0, 0, 0, Difference: null);
    private long _demanded;
    private bool _started;
    private TimeSpan _rest = ShortestRest;

    // Sum of the groups' last applied entries in this round. A different sum than in the last round means that there were writes.
    private ulong _applied;

    public ScrubThread(NodeCore core, ReplicaHostOptions options, IDisk disk, TimeProvider time, Action<Exception> fatal)
    {
        (_core, _disk, _fatal) = (core, disk, fatal);
        _snapshots = Path.Combine(options.Node.DataDirectory, "snapshots");
        _isPeriodic = options.ScrubBytesPerSecond > 0;
        _throttle = new ScrubThrottle(options.ScrubBytesPerSecond, time, _stop.Token);
        _thread = new Thread(Work) { Name = "lattice-scrub", IsBackground = true };
    }

    public ScrubStatus Status
    {
        get
        {
            lock (_gate)
            {
                return _status with
                {
                    Bytes = _throttle.Bytes,
                    UncheckedGroups = [.. _core.Replicas.Select(r => r.Group).Where(_core.BootCheck.IsUnchecked)],
                };
            }
        }
    }

    public void Start()
    {
        _started = true;
        _thread.Start();
    }

    /// <summary>Lets the group that is being checked finish at full speed, so that its snapshot is released.</summary>
    public void Hurry() => _throttle.IsHurried = true;

    /// <summary>Requests a round that starts from now on, at full speed.</summary>
    /// <returns>Number of completed rounds when the requested one is complete. Requests share a round that is already
    /// requested.</returns>
    public long Demand()
    {
        lock (_gate)
        {
            if (_demanded <= _status.Completed)
            {
                // A round in progress has already read some data, so it does not count.
                _demanded = _status.Completed + (_status.IsRunning ? 2 : 1);
                _throttle.IsHeld = false;
                _demand.Set();
            }

            return _demanded;
        }
    }

    public void Dispose()
    {
        _stop.Cancel();
        if (_started)
        {
            _thread.Join();
        }

        _stop.Dispose();
        _demand.Dispose();
    }

    private void Work()
    {
        try
        {
            while (WaitForRound())
            {
                TryRound();
            }
        }
        catch (OperationCanceledException) { }
        catch (Exception e)
        {
            Found(e.Message);
            _fatal(e);
        }
    }

    /// <summary>Waits until a round is due; false: the node is stopping.</summary>
    private bool WaitForRound()
    {
        lock (_gate)
        {
            _demand.Reset();
            if (_demanded > _status.Completed)
            {
                return true;
            }

            _throttle.IsHeld = true;
        }

        TimeSpan rest = TimeSpan.FromTicks(Math.Clamp(_core.Replicas.Count * RestPerGroup.Ticks, _rest.Ticks, LongestRest.Ticks));
        return WaitHandle.WaitAny([_stop.Token.WaitHandle, _demand], _isPeriodic ? rest : Timeout.InfiniteTimeSpan) != 0;
    }

    /// <summary>
    /// Runs a round. Without enough file descriptors or memory, the round is repeated later: such an error does not mean that
    /// data is damaged.
    /// </summary>
    private void TryRound()
    {
        try
        {
            BackgroundThread.Run(RunRound);
        }
        catch (ResourceShortageException)
        {
            Begin("waits for file descriptors or memory", 0, 0);
            _stop.Token.WaitHandle.WaitOne(RestWithoutResources);
        }
    }

    private void RunRound()
    {
        Replica[] replicas = [.. _core.Replicas];
        int parts = replicas.Length + 2;
        ulong before = _applied;
        _applied = 0;

        // The first round completes the check of the start, and gives the writes their heads.
        _throttle.Begin(_core.Sizes.TotalBytes, yields: _status.Completed > 0);
        for (int i = 0; i < replicas.Length; i++)
        {
            Begin($"group {replicas[i].Group}", i, parts);
            _throttle.IsHurried = false;
            Scrub(replicas[i]);
        }

        _throttle.IsHurried = false;
        _core.Heads.Sweep();
        if (_core.Layer?.Verify() is { } finding)
        {
            Found(finding);
        }

        Begin("log", parts - 2, parts);
        ScrubLog();
        Begin("snapshot files", parts - 1, parts);
        ScrubSnapshots();

        // Without new writes, the interval between rounds doubles.
        _rest = _applied == before ? TimeSpan.FromTicks(Math.Min(2 * _rest.Ticks, LongestRest.Ticks)) : ShortestRest;
        lock (_gate)
        {
            _status = _status with { Completed = _status.Completed + 1, IsRunning = false, Part = "", PartsDone = parts };
        }
    }

    private void Begin(string part, int done, int parts)
    {
        lock (_gate)
        {
            _status = _status with { IsRunning = true, Part = part, PartsDone = done, Parts = parts };
        }
    }

    private void Found(string difference)
    {
        lock (_gate)
        {
            _status = _status with { Difference = difference };
        }
    }

    private void Scrub(Replica replica)
    {
        try
        {
            if (Open(replica) is not var (state, entries, heads))
            {
                return;
            }

            using (state)
            {
                _applied += state.Header.Meta.Applied.Index;
                StateCheck.Run(state, DivergencePhase.Scrub, _throttle.Read, heads);
            }

            _core.BootCheck.Checked(replica.Group);
            replica.Loop.State.Records.CheckCached();
            replica.Loop.Log.ThrowIfDamaged(entries);
        }
        catch (StateDivergenceException e)
        {
            Found(e.Message);

            // The exception makes the replica fence itself in its loop.
            replica.Do(_ => throw new StateDivergenceException(e.Divergence));
        }
    }

    /// <summary>
    /// Opens a snapshot of the group's state and copies its cached log entries, in the group's loop. Both are immutable, so they
    /// can be verified concurrently. Returns null if the group has moved away.
    /// </summary>
    private OpenedGroup? Open(Replica replica)
    {
        var opening = new TaskCompletionSource<OpenedGroup?>(TaskCreationOptions.RunContinuationsAsynchronously);
        replica.Do(
            r =>
            {
                try
                {
                    HeadFiller? heads = r.State.Records.Heads?.BeginFill(fill => replica.Do(_ => fill()));
                    opening.SetResult(new OpenedGroup(r.State.OpenSnapshot(), [.. r.Log.Cached], heads));
                }
                catch (Exception e)
                {
                    opening.SetException(e);
                }
            },
            ifRetired: () => opening.SetResult(null)
        );
        try
        {
            return opening.Task.WaitAsync(_stop.Token).GetAwaiter().GetResult();
        }
        catch (OperationCanceledException)
        {
            // The snapshot may still be opened later, and must be disposed.
            _ = opening.Task.ContinueWith(
                static t => t.Result?.State.Dispose(),
                CancellationToken.None,
                TaskContinuationOptions.OnlyOnRanToCompletion,
                TaskScheduler.Default
            );
            throw;
        }
    }

    private sealed record OpenedGroup(GroupSnapshot State, IReadOnlyList<Entry> Entries, HeadFiller? Heads);

    private void ScrubLog()
    {
        try
        {
            _core.Log.CheckSealed(_disk, _throttle.Read);
        }
        catch (LogCorruptException e)
        {
            throw Damaged(DivergenceKind.LogSegment, e.File, e.Message);
        }
    }

    private static StateDivergenceException Damaged(DivergenceKind kind, string file, string message) =>
        new(
            new Divergence
            {
                Kind = kind,
                Phase = DivergencePhase.Scrub,
                Group = null,
                Message = message,
                File = file,
            }
        );

    /// <summary>
    /// Verifies the snapshots that this node wrote. <see cref="SnapshotFile.LatestName"/> is skipped: it is a hard link to one of
    /// them, or a file that an operator copied there. A node that starts from it verifies it.
    /// </summary>
    private void ScrubSnapshots()
    {
        foreach (
            string name in _disk
                .List(_snapshots)
                .Where(name => name.EndsWith(".snap", StringComparison.Ordinal) && name != SnapshotFile.LatestName)
        )
        {
            string path = Path.Combine(_snapshots, name);

            // Copying a file over latest.snap also overwrites the snapshot that is linked to it. The file is only valid again
            // when the copy is complete.
            for (string? damage = DamageOf(path), before = null; damage is not null; (before, damage) = (damage, DamageOf(path)))
            {
                if (damage == before)
                {
                    throw Damaged(DivergenceKind.SnapshotFile, path, damage);
                }

                _stop.Token.WaitHandle.WaitOne(Settling);
                _stop.Token.ThrowIfCancellationRequested();
            }
        }
    }

    /// <summary>Description of the damage to a snapshot file; null: none, or the file no longer exists.</summary>
    private string? DamageOf(string path)
    {
        if (TryOpen(path) is not { } file)
        {
            return null;
        }

        long length = file.Length;
        try
        {
            SnapshotFile.Verify(new ObservedFile(file, _throttle.Read), path);
            return null;
        }
        catch (SnapshotCorruptException e)
        {
            return string.Create(CultureInfo.InvariantCulture, $"{e.Message} The file has {length} bytes.");
        }
    }

    private IDiskFile? TryOpen(string path)
    {
        try
        {
            IDiskFile file = _disk.Open(path, DiskFileMode.Read);
            file.DropPageCache();
            return file;
        }
        catch (FileNotFoundException)
        {
            // A newer snapshot has replaced the file.
            return null;
        }
    }
}
