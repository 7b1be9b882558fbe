namespace Lattice.Core.Replication;

/// <summary>
/// Determines which sessions were idle for <c>session_timeout</c>: those without activity since an entry that this replica
/// applied that long ago, by its monotonic clock. With wall clocks, a clock that is ahead would expire a session whose client
/// still retries a write, and the write would be executed twice. Every replica measures the time, so a new leader knows it
/// immediately. After a restart, no session expires until the timeout has passed.
/// </summary>
internal sealed class SessionIdleTracker(TimeSpan timeout, TimeProvider time)
{
    private const int MarksInTimeout = 16;

    private readonly Queue<(long At, ulong Applied)> _marks = new();
    private long _lastMark = long.MinValue;
    private ulong _marked;

    /// <summary>Sessions without activity after this entry are idle; 0: none yet.</summary>
    public ulong Since { get; private set; }

    /// <summary>Records the last applied entry at once.</summary>
    public void Mark(ulong applied)
    {
        _lastMark = time.GetTimestamp();
        if (applied != _marked)
        {
            _marks.Enqueue((_lastMark, applied));
            _marked = applied;
        }
    }

    /// <summary>Records the last applied entry; called at every tick.</summary>
    public void Tick(ulong applied)
    {
        long now = time.GetTimestamp();
        if (_lastMark == long.MinValue || time.GetElapsedTime(_lastMark, now) >= timeout / MarksInTimeout)
        {
            Mark(applied);
        }

        while (_marks.TryPeek(out (long At, ulong Applied) mark) && time.GetElapsedTime(mark.At, now) >= timeout)
        {
            Since = _marks.Dequeue().Applied;
        }
    }
}
