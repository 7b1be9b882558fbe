using Lattice.Core.Groups;
using Lattice.Core.Log;

namespace Lattice.Core.Monitoring;

/// <summary>Passes the events of the log's writer on to the node, and counts its flushes.</summary>
internal sealed class HostLogObserver(NodeCore core, NodeMetrics metrics, ReplicaHostLog log, Action<Exception> fatal) : ILogObserver
{
    private long _bytes;
    private long _flushes;
    private long _syncTicks;

    public long Bytes => Interlocked.Read(ref _bytes);

    public long Flushes => Interlocked.Read(ref _flushes);

    public TimeSpan SyncTime => new(Interlocked.Read(ref _syncTicks));

    public void Flushed(long durableSequence) => core.LogFlushed();

    public void Measured(LogFlush flush, TimeSpan write, TimeSpan sync)
    {
        Interlocked.Add(ref _bytes, flush.Bytes);
        Interlocked.Increment(ref _flushes);
        Interlocked.Add(ref _syncTicks, sync.Ticks);
        metrics.Flushed(flush, write, sync);
    }

    public void Full(string message)
    {
        core.LogDiskFull = true;
        log.DiskFull(message);
    }

    public void DiskAvailable()
    {
        core.LogDiskFull = false;
        log.DiskHasRoom();
    }

    public void Failed(Exception reason) => fatal(reason);
}
