namespace Lattice.Core.Groups;

/// <summary>
/// Keeps clients away from a node that may have missed the promotion of its standby: after its start, and after its process was frozen.
/// It opens when the node has looked into its archive. Thread-safe.
/// </summary>
public sealed class ArchiveGate(TimeProvider time)
{
    // Far above the time between two ticks, and below that of a promotion.
    private static readonly TimeSpan LongestGap = TimeSpan.FromSeconds(2);

    private volatile Action<int>? _closed;
    private volatile Tick? _last;
    private int _closings;
    private int _opened;

    /// <summary>A replica may run before the first tick after a freeze, so this looks at the clocks itself.</summary>
    internal bool IsClosed => _closed is not null && (HasGap() || Volatile.Read(ref _opened) != Volatile.Read(ref _closings));

    /// <summary>Closes the gate now, and after each freeze.</summary>
    /// <param name="closed">Gets the number of the closing, for <see cref="Open"/>. It must not block.</param>
    public void Watch(Action<int> closed)
    {
        int closing = Interlocked.Increment(ref _closings);
        _closed = closed;
        closed(closing);
    }

    /// <summary>A look that has begun before a later freeze opens nothing.</summary>
    public void Open(int closing)
    {
        if (closing == Volatile.Read(ref _closings))
        {
            Volatile.Write(ref _opened, closing);
        }
    }

    internal void NoteTick()
    {
        if (_closed is not { } closed)
        {
            return;
        }

        int closing = HasGap() ? Interlocked.Increment(ref _closings) : 0;
        _last = new Tick(time.GetTimestamp(), time.GetUtcNow());
        if (closing > 0)
        {
            closed(closing);
        }
    }

    /// <summary>The monotonic clock of a suspended machine may stand still.</summary>
    private bool HasGap() => _last is { } last && (time.GetElapsedTime(last.At) > LongestGap || time.GetUtcNow() - last.Time > LongestGap);

    private sealed record Tick(long At, DateTimeOffset Time);
}
