namespace Lattice.Node.Peers;

/// <summary>Sum of the amounts added in the last ten seconds. Thread-safe; adding neither allocates nor locks.</summary>
internal sealed class RateWindow
{
    private const int Seconds = 10;

    // The current second is not included, and one more slot is spare.
    private const int Slots = Seconds + 2;

    private readonly TimeProvider _time;
    private readonly long _start;
    private readonly Slot[] _slots = [.. Enumerable.Range(0, Slots).Select(_ => new Slot())];

    public RateWindow(TimeProvider time)
    {
        ArgumentNullException.ThrowIfNull(time);
        _time = time;
        _start = time.GetTimestamp();
    }

    public void Add(long amount)
    {
        long now = Second();
        Slot slot = _slots[now % Slots];
        if (Interlocked.Exchange(ref slot.Number, now) != now)
        {
            // Amounts that other threads add at this moment may be lost with the old value: one of very many.
            Interlocked.Exchange(ref slot.Amount, 0);
        }

        Interlocked.Add(ref slot.Amount, amount);
    }

    /// <summary>Sum over the last ten full seconds.</summary>
    public long Total
    {
        get
        {
            long now = Second();
            long sum = 0;
            foreach (Slot slot in _slots)
            {
                long age = now - Interlocked.Read(ref slot.Number);
                if (age is > 0 and <= Seconds)
                {
                    sum += Interlocked.Read(ref slot.Amount);
                }
            }

            return sum;
        }
    }

    /// <summary>Average per second over the last ten full seconds, or since the start if that is shorter.</summary>
    public double PerSecond => (double)Total / Math.Clamp(Second(), 1, Seconds);

    private long Second() => (long)_time.GetElapsedTime(_start).TotalSeconds;

    private sealed class Slot
    {
        public long Number = -1;
        public long Amount;
    }
}
