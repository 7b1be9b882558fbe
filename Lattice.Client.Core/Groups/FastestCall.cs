namespace Lattice.Client.Core.Groups;

/// <summary>
/// The shortest duration of the calls of the last one or two minutes. That is the time of the network and the disks, without the time that
/// calls wait in a busy cluster. Thread-safe.
/// </summary>
internal sealed class FastestCall
{
    private const long PeriodMs = 60_000;

    private readonly Lock _gate = new();
    private long _periodEndMs = long.MinValue;
    private long _ofPeriodMs = long.MaxValue;
    private long _durationMs;

    /// <summary>0 before the first call has ended.</summary>
    public long DurationMs => Volatile.Read(ref _durationMs);

    public void Add(long beganMs, long endedMs)
    {
        lock (_gate)
        {
            long earlierMs = _durationMs;
            if (endedMs >= _periodEndMs)
            {
                (earlierMs, _ofPeriodMs, _periodEndMs) = (_ofPeriodMs, long.MaxValue, endedMs + PeriodMs);
            }

            _ofPeriodMs = Math.Min(_ofPeriodMs, endedMs - beganMs);
            Volatile.Write(ref _durationMs, Math.Min(earlierMs, _ofPeriodMs));
        }
    }
}
