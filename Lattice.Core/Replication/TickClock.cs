namespace Lattice.Core.Replication;

/// <summary>
/// Counts ticks by the clock, not by calls. A process that was suspended or starved thus notices the elapsed time before it
/// responds to any message. Leader leases depend on this.
/// </summary>
internal sealed class TickClock
{
    private readonly TimeProvider _time;
    private readonly long _interval;
    private readonly long _most;
    private long _last;

    public TickClock(ReplicaSettings settings, TimeProvider time)
    {
        _time = time;
        _interval = Math.Max(1, (long)(settings.TickInterval.TotalSeconds * time.TimestampFrequency));

        // More ticks than two election timeouts have no further effect.
        _most = 2 * settings.ElectionTicks;
        _last = time.GetTimestamp();
    }

    /// <summary>Ticks due since the last call.</summary>
    public long TakeDue() => Math.Min(TakeAll(), _most);

    /// <summary>Length of some ticks in the unit of timestamps.</summary>
    public long DurationOf(int ticks) => ticks * _interval;

    /// <summary>Whole ticks between two timestamps.</summary>
    public int TicksBetween(long from, long to) => (int)Math.Clamp((to - from) / _interval, 0, int.MaxValue / 2);

    /// <summary>Like <see cref="TakeDue"/>, without a limit.</summary>
    public long TakeAll()
    {
        long ticks = (_time.GetTimestamp() - _last) / _interval;
        _last += ticks * _interval;
        return ticks;
    }
}
