namespace Lattice.Core.Tracing;

/// <summary>
/// Logical clock of a node (Lamport, "Time, clocks, and the ordering of events in a distributed system", 1978). It advances with
/// every event and is never behind a received frame, so a cause has a lower number than its effect. Thread-safe.
/// </summary>
/// <remarks>
/// The clock starts at the microseconds since 1970, so that a restarted node continues after its earlier events. If the wall clock
/// was set back by more than the downtime, events before the first received frame may be ordered too early.
/// </remarks>
public sealed class LamportClock
{
    private ulong _now;

    /// <summary>Starts at the current time.</summary>
    public LamportClock(TimeProvider time)
    {
        ArgumentNullException.ThrowIfNull(time);
        _now = (ulong)(time.GetUtcNow() - DateTimeOffset.UnixEpoch).Ticks / TimeSpan.TicksPerMicrosecond;
    }

    /// <summary>Number of the latest event.</summary>
    internal ulong Now => Volatile.Read(ref _now);

    /// <summary>Returns the number of a new event, unique on this node.</summary>
    internal ulong Tick() => Interlocked.Increment(ref _now);

    /// <summary>Advances the clock to a received number, so that later events follow those of the sender.</summary>
    internal void Merge(ulong received)
    {
        ulong seen = Volatile.Read(ref _now);
        while (received > seen)
        {
            ulong found = Interlocked.CompareExchange(ref _now, received, seen);
            if (found == seen)
            {
                return;
            }

            seen = found;
        }
    }
}
