using Lattice.Core.Threading;

namespace Lattice.Core.Maintenance;

/// <summary>Writes the automatic snapshot files. One may take hours, so it holds up neither a checkpoint nor a stop.</summary>
internal sealed class SnapshotThread(SnapshotFileStore snapshots, TimeSpan interval, Func<long> loggedBytes, Action<Exception> fatal)
    : IDisposable
{
    private readonly DiskTaskThread _thread = new("lattice-snapshots", fatal);
    private readonly CancellationTokenSource _stop = new();
    private readonly SnapshotPacer _pacer = new();
    private bool _isRequested;

    public void Start() => _thread.Start(WriteIfDue, interval);

    /// <summary>Called after each checkpoint. Thread-safe.</summary>
    public void Request() => Volatile.Write(ref _isRequested, true);

    /// <summary>Abandons the file that is being written.</summary>
    public void Dispose()
    {
        _stop.Cancel();
        _thread.Dispose();
        _stop.Dispose();
    }

    private bool WriteIfDue()
    {
        if (Interlocked.Exchange(ref _isRequested, false))
        {
            _pacer.Request();
        }

        if (_pacer.TryTake(interval) && snapshots.WriteIfDue(loggedBytes(), _stop.Token) is { } took)
        {
            _pacer.Written(took);
        }

        return true;
    }
}
