using Lattice.Core.Replication;
using Lattice.Core.Tracing;
using Microsoft.Extensions.Logging;

namespace Lattice.Core.Monitoring;

/// <summary>
/// Log messages of a <c>ReplicaHost</c>. Messages that could flood the log are limited to one per second. Thread-safe.
/// </summary>
internal sealed partial class ReplicaHostLog(ILogger logger, TimeProvider time)
{
    private readonly LogThrottle _badFrames = new(time);
    private readonly SlowVerifications _slowVerifications = new(time);

    /// <summary>Logs a dropped frame.</summary>
    public void BadFrame(MessageFormatException bad, long dropped)
    {
        if (_badFrames.IsDue())
        {
            LogBadFrame(bad.Message, dropped);
        }
    }

    /// <summary>Counts the verification of a batch of entries, and warns if they stay slow.</summary>
    public void Verified(TimeSpan took)
    {
        if (_slowVerifications.Add(took) is { } mean)
        {
            LogSlowVerification((long)mean.TotalMicroseconds);
        }
    }

    [LoggerMessage(
        Level = LogLevel.Information,
        Message = "Log recovered: {Segments} segments, {Entries} entries, {TornBytes} bytes of an incomplete write truncated"
    )]
    public partial void Recovered(int segments, long entries, long tornBytes);

    [LoggerMessage(
        Level = LogLevel.Information,
        Message = "Snapshot of group {Group} at entry {Index} installed: this replica was behind its leader's log"
    )]
    public partial void SnapshotInstalled(uint group, ulong index);

    [LoggerMessage(
        Level = LogLevel.Warning,
        Message = "A snapshot of group {Group} waits: the volume of the state is full. "
            + "This replica is behind the leader's log, and catches up automatically when there is free space"
    )]
    public partial void SnapshotWaits(uint group);

    [LoggerMessage(Level = LogLevel.Error, Message = "A move of slots failed and begins again")]
    public partial void MoveFailed(Exception reason);

    [LoggerMessage(Level = LogLevel.Error, Message = "The cleanup of transactions or leases failed and begins again")]
    public partial void CleanupFailed(Exception reason);

    [LoggerMessage(Level = LogLevel.Warning, Message = "{Reason} Frames dropped since the start: {Dropped}")]
    private partial void LogBadFrame(string reason, long dropped);

    [LoggerMessage(
        Level = LogLevel.Error,
        Message = "Writes are rejected: the volume of the log is full. "
            + "Reads continue, and writes resume automatically when there is free space. {Reason}"
    )]
    public partial void DiskFull(string reason);

    [LoggerMessage(Level = LogLevel.Warning, Message = "The volume of the log has free space again: writes are accepted")]
    public partial void DiskHasRoom();

    [LoggerMessage(
        Level = LogLevel.Warning,
        Message = "verification took {Microseconds} us for a batch of entries, on average over a minute. "
            + "Below 200 us is normal; above 2000 us delays writes"
    )]
    private partial void LogSlowVerification(long microseconds);

    [LoggerMessage(Level = LogLevel.Error, Message = "Node {Node} found wrong data in {Group} and stops: {What}")]
    public partial void PeerDiverged(int node, string group, string what);

    [LoggerMessage(
        Level = LogLevel.Warning,
        Message = "An operator forces an election in group {Group}: the group continues with this replica and all that respond. "
            + "Entries that only other replicas have are lost"
    )]
    public partial void Forced(uint group);

    [LoggerMessage(Level = LogLevel.Warning, Message = "Drill: an operator injects a fault of kind {Kind} into group {Group}")]
    public partial void Drill(FaultKind kind, uint group);

    [LoggerMessage(Level = LogLevel.Critical, Message = "The node stops: {Reason}")]
    public partial void Fatal(string reason, Exception exception);

    private sealed class LogThrottle(TimeProvider time)
    {
        private long _last;

        public bool IsDue()
        {
            long now = time.GetTimestamp();
            long before = Interlocked.Read(ref _last);
            return (before == 0 || time.GetElapsedTime(before, now) >= TimeSpan.FromSeconds(1))
                && Interlocked.CompareExchange(ref _last, now, before) == before;
        }
    }
}
