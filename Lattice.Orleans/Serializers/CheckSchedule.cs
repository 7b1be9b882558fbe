using System.Diagnostics;

namespace Lattice.Orleans.Serializers;

/// <summary>
/// Chooses the writes or reads of one type that are checked: the first ones, and then as many as a hundredth of one core allows. Most types
/// are used so rarely that this is all of them.
/// </summary>
internal sealed class CheckSchedule
{
    private const int FirstChecks = 100;
    private const int PausePerDuration = 100;

    private int _passed;
    private long _nextCheck;
    private volatile bool _hasFailed;

    /// <summary>After a failure, a repeated write must not succeed by being outside of the sample.</summary>
    public bool IsDue =>
        _hasFailed || Volatile.Read(ref _passed) < FirstChecks || Stopwatch.GetTimestamp() >= Volatile.Read(ref _nextCheck);

    /// <param name="began">The <see cref="Stopwatch.GetTimestamp"/> before the check.</param>
    public void NotePassed(long began)
    {
        if (Volatile.Read(ref _passed) < FirstChecks)
        {
            Interlocked.Increment(ref _passed);
        }

        // A pause of the process must not suspend the checks for minutes.
        long now = Stopwatch.GetTimestamp();
        Volatile.Write(ref _nextCheck, now + Math.Min(PausePerDuration * (now - began), 10 * Stopwatch.Frequency));
    }

    public void NoteFailed() => _hasFailed = true;
}
