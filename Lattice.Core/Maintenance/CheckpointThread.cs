using Lattice.Core.Disk;
using Lattice.Core.Groups;
using Lattice.Core.Replication;
using Lattice.Core.Startup;

namespace Lattice.Core.Maintenance;

/// <summary>
/// Creates checkpoints after a number of entries, when the log has grown by some segments, or after many deletions. Afterwards requests a
/// snapshot file.
/// </summary>
internal sealed class CheckpointThread : IDisposable
{
    private const int SegmentsBetween = 2;

    // The engine frees the space of deleted records only after a flush, which a quiet node would not reach.
    private const long RemovedBytesBetween = 16 << 20;

    // Until then, a scan also steps over each deleted record, however small it was.
    private const long RemovedRecordsBetween = 50_000;
    private static readonly TimeSpan PauseForRemovals = TimeSpan.FromSeconds(5);

    private readonly NodeCore _core;
    private readonly ReplicaHostOptions _options;
    private readonly SnapshotThread _snapshots;
    private readonly BallastFile _ballast;
    private readonly Action<Exception> _fatal;
    private readonly Dictionary<uint, ulong> _reached = [];
    private readonly ManualResetEventSlim _stop = new();
    private readonly Thread _thread;
    private uint _segmentAtLast;
    private (long Records, long Bytes) _removedAtLast;
    private TimeSpan _sinceLast;
    private bool _started;

    public CheckpointThread(
        NodeCore core,
        ReplicaHostOptions options,
        SnapshotThread snapshots,
        BallastFile ballast,
        Action<Exception> fatal
    )
    {
        _core = core;
        _options = options;
        _snapshots = snapshots;
        _ballast = ballast;
        _fatal = fatal;
        _segmentAtLast = core.Log.NewestSegment;
        _thread = new Thread(Work) { Name = "lattice-checkpoints", IsBackground = true };
    }

    private (long Records, long Bytes) Removed =>
        (_core.Replicas.Sum(replica => replica.Loop.State.RemovedRecords), _core.Replicas.Sum(replica => replica.Loop.State.RemovedBytes));

    public void Start()
    {
        _started = true;
        _thread.Start();
    }

    public void Dispose()
    {
        _stop.Set();
        if (_started)
        {
            _thread.Join();
        }

        _stop.Dispose();
    }

    private void Work()
    {
        try
        {
            while (!_stop.Wait(_options.CheckpointInterval))
            {
                _ballast.Fill(_core.Space.Latest);
                _sinceLast += _options.CheckpointInterval;
                if (IsDue())
                {
                    TryCheckpoint();
                }
                else if (_core.Log.SegmentCount > _options.Node.MaxSegments || _core.Checkpoints.IsSpaceScarce)
                {
                    // A member may have caught up, or the space that the log takes for it is needed.
                    _core.Checkpoints.TrimLog();
                }
            }
        }
        catch (Exception e)
        {
            // If the state cannot be made durable, the log would grow without limit, or a disk failure would stay hidden.
            _fatal(e);
        }
    }

    private void TryCheckpoint()
    {
        try
        {
            (long Records, long Bytes) removed = Removed;
            _core.Checkpoints.Run();
            (_removedAtLast, _sinceLast) = (removed, TimeSpan.Zero);
            Note();
            _snapshots.Request();
        }
        catch (DiskFullException)
        {
            // No log entry is dropped before the state is durable. The next interval retries; until then, writes are rejected.
            _core.Checkpoints.DiskFull = true;
        }
    }

    private bool IsDue()
    {
        if (_core.Log.NewestSegment >= _segmentAtLast + (_core.Checkpoints.IsSpaceScarce ? 1 : SegmentsBetween))
        {
            return true;
        }

        if (_sinceLast >= PauseForRemovals && HasRemovedMuch())
        {
            return true;
        }

        foreach (Replica replica in _core.Replicas)
        {
            if (replica.Status.Applied.Index >= _reached.GetValueOrDefault(replica.Group) + (ulong)_options.Node.SnapshotInterval)
            {
                return true;
            }
        }

        return false;
    }

    /// <summary>The sums fall when a replica is deleted.</summary>
    private bool HasRemovedMuch()
    {
        (long records, long bytes) = Removed;
        return Math.Abs(records - _removedAtLast.Records) >= RemovedRecordsBetween
            || Math.Abs(bytes - _removedAtLast.Bytes) >= RemovedBytesBetween;
    }

    private void Note()
    {
        _segmentAtLast = _core.Log.NewestSegment;
        foreach (Replica replica in _core.Replicas)
        {
            _reached[replica.Group] = replica.Status.Applied.Index;
        }
    }
}
