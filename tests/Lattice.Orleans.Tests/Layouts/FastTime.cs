namespace Lattice.Orleans.Tests.Layouts;

/// <summary>A clock that runs five times as fast, with its timers. Pauses, leases and timeouts keep their proportions.</summary>
internal sealed class FastTime : TimeProvider
{
    private const int Factor = 5;

    public override long TimestampFrequency => System.TimestampFrequency / Factor;

    /// <summary>Serves delays and timeouts, which never change their timers.</summary>
    public override ITimer CreateTimer(TimerCallback callback, object? state, TimeSpan dueTime, TimeSpan period) =>
        System.CreateTimer(callback, state, Shorten(dueTime), Shorten(period));

    private static TimeSpan Shorten(TimeSpan time) => time == Timeout.InfiniteTimeSpan ? time : time / Factor;
}
