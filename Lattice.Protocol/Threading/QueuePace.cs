namespace Lattice.Protocol.Threading;

/// <summary>
/// How fast a queue moves while requests wait in it. It is unknown for the first second of a backlog, so a burst is never rejected because
/// of a slow start. Not thread-safe.
/// </summary>
internal sealed class QueuePace
{
    private const long WindowMs = 500;

    private long? _windowBeganMs;
    private long _served;

    // Requests a millisecond, in the last two windows.
    private double? _latest;
    private double? _earlier;

    /// <summary>Counts requests that have left the queue to be executed.</summary>
    public void Add(int requests, long nowMs)
    {
        _windowBeganMs ??= nowMs;
        _served += requests;
        long elapsedMs = nowMs - _windowBeganMs.Value;
        if (elapsedMs >= WindowMs)
        {
            (_earlier, _latest) = (_latest, (double)_served / elapsedMs);
            (_windowBeganMs, _served) = (nowMs, 0);
        }
    }

    /// <summary>Called when the backlog has ended.</summary>
    public void Reset() => (_windowBeganMs, _served, _latest, _earlier) = (null, 0, null, null);

    /// <summary>Whether a request behind these others would wait longer. The faster window counts, as one may have a pause.</summary>
    public bool TakesLongerThan(TimeSpan time, long waiting) =>
        _latest is { } latest && _earlier is { } earlier && waiting > Math.Max(latest, earlier) * time.TotalMilliseconds;
}
