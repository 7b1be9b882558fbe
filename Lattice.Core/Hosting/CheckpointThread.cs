using Lattice.Core.Disk;
using Lattice.Core.Replication;

namespace Lattice.Core.Hosting;

/// <summary>
/// Creates checkpoints after a number of entries, or when the log has grown by some segments. Afterwards writes a snapshot file
/// if one is due.
/// </summary>
internal sealed class CheckpointThread : IDisposable
{
    private const int SegmentsBetween = 2;

    private readonly NodeCore _core;
    private readonly ReplicaHostOptions _options;
    private readonly SnapshotFileStore _snapshots;
    private readonly BallastFile _ballast;
    private readonly Func<long> _loggedBytes;
    private readonly Action<Exception> _fatal;
    private readonly Dictionary<uint, ulong> _reached = [];
    private readonly ManualResetEventSlim _stop = new();
    private readonly SnapshotPacer _pacer = new();
    private readonly Thread _thread;
    private int _segmentsAfterLast;
    private bool _started;

    public CheckpointThread(
        NodeCore core,
        ReplicaHostOptions options,
        SnapshotFileStore snapshots,
        BallastFile ballast,
        Func<long> loggedBytes,
        Action<Exception> fatal
    )
    {
        _core = core;
        _options = options;
        _snapshots = snapshots;
        _ballast = ballast;
        _loggedBytes = loggedBytes;
        _fatal = fatal;
        _segmentsAfterLast = core.Log.SegmentCount;
        _thread = new Thread(Work) { Name = "lattice-checkpoints", IsBackground = true };
    }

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
                if (IsDue())
                {
                    TryCheckpoint();
                }

                if (_pacer.TryTake(_options.CheckpointInterval))
                {
                    WriteSnapshotIfDue();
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
            _core.Checkpoints.Run();
            Note();
            _pacer.Request();
        }
        catch (DiskFullException)
        {
            // No log entry is dropped before the state is durable. The next interval retries; until then, writes are rejected.
            _core.Checkpoints.DiskFull = true;
        }
    }

    private void WriteSnapshotIfDue()
    {
        long before = _snapshots.Written;
        _snapshots.WriteIfDue(_loggedBytes());
        if (_snapshots.Written > before && _snapshots.Latest is { } latest)
        {
            _pacer.Written(latest.Took);
        }
    }

    private bool IsDue()
    {
        if (_core.Log.SegmentCount >= _segmentsAfterLast + SegmentsBetween)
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

    private void Note()
    {
        _segmentsAfterLast = _core.Log.SegmentCount;
        foreach (Replica replica in _core.Replicas)
        {
            _reached[replica.Group] = replica.Status.Applied.Index;
        }
    }
}
