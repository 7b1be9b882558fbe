namespace Lattice.Embedded.Hosting;

/// <summary>
/// Wall-clock time that never goes back: the time at the start of the process plus the elapsed time. Orleans schedules the
/// deactivation of idle grains by wall-clock time. If the clock is set back, Orleans activates no grains until the scheduled time
/// is reached.
/// </summary>
internal sealed class MonotonicTimeProvider(TimeProvider time) : TimeProvider
{
    private readonly DateTimeOffset _beganAt = time.GetUtcNow();
    private readonly long _began = time.GetTimestamp();

    /// <inheritdoc/>
    public override long TimestampFrequency => time.TimestampFrequency;

    /// <inheritdoc/>
    public override DateTimeOffset GetUtcNow() => _beganAt + time.GetElapsedTime(_began);

    /// <inheritdoc/>
    public override long GetTimestamp() => time.GetTimestamp();

    /// <inheritdoc/>
    public override ITimer CreateTimer(TimerCallback callback, object? state, TimeSpan dueTime, TimeSpan period) =>
        time.CreateTimer(callback, state, dueTime, period);
}
