using Lattice.Core.Log;
using Lattice.Core.Replication;

namespace Lattice.Core.Groups;

/// <summary>Notices a log whose flushes hang or are very slow. Counts ticks, so that a paused process does not look like it.</summary>
internal sealed class LogStall(WriteAheadLog log, ReplicaSettings settings)
{
    private const int StalledAfterTimeouts = 3;

    // A very slow disk completes a flush now and then.
    private const int RecentForTimeouts = 20;

    private long _awaited;
    private volatile int _waitedTicks;
    private volatile int _recentTicks;

    /// <summary>Any thread.</summary>
    public bool IsStalled => _waitedTicks >= StalledAfterTimeouts * settings.ElectionTicks;

    /// <summary>Whether the log is stalled, or was a moment ago. Any thread.</summary>
    public bool IsRecent => _recentTicks > 0;

    /// <summary>How long the log has been stalled; zero if it is not. Any thread.</summary>
    public TimeSpan Duration => IsStalled ? _waitedTicks * settings.TickInterval : TimeSpan.Zero;

    /// <param name="ticks">Ticks since the last call.</param>
    /// <param name="isFull">Whether the volume is full, which is reported as such.</param>
    public void Tick(int ticks, bool isFull)
    {
        bool waits = _awaited > log.DurableSequence && !isFull;
        (_awaited, _waitedTicks) = waits ? (_awaited, _waitedTicks + ticks) : (log.AppendedSequence, 0);
        _recentTicks = IsStalled ? RecentForTimeouts * settings.ElectionTicks : Math.Max(0, _recentTicks - ticks);
    }
}
