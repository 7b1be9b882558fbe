namespace Lattice.Orleans.Serializers;

/// <summary>
/// Chooses the writes or reads of one type that are checked without a doubt about them: the first ones, and then as many as a hundredth of
/// one core allows. Most types are used so rarely that this is all of them.
/// </summary>
/// <param name="isDefault">Whether the serializer is the default one. That one knows when it has to doubt a write.</param>
/// <param name="time">Measures the checks.</param>
internal sealed class CheckSchedule(bool isDefault, TimeProvider time)
{
    private const int PausePerDuration = 100;

    private int _firstChecks = isDefault ? 1 : 100;
    private long _nextCheck;
    private volatile bool _hasFailed;

    /// <summary>After a failure, a repeated write must not succeed by being outside of the sample.</summary>
    public bool IsDue => _hasFailed || Volatile.Read(ref _firstChecks) > 0 || time.GetTimestamp() >= Volatile.Read(ref _nextCheck);

    /// <param name="began">The timestamp before the check.</param>
    public void NotePassed(long began)
    {
        if (Volatile.Read(ref _firstChecks) > 0)
        {
            Interlocked.Decrement(ref _firstChecks);
        }

        // A pause of the process must not suspend the checks for minutes.
        long now = time.GetTimestamp();
        Volatile.Write(ref _nextCheck, now + Math.Min(PausePerDuration * (now - began), 10 * time.TimestampFrequency));
    }

    public void NoteFailed() => _hasFailed = true;
}
