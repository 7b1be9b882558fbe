using System.Diagnostics;

namespace Lattice.Client.Core.Coordination;

/// <summary>
/// A timer that fires once for each <see cref="Change"/>, on a thread that all such timers share. Those of .NET need a free thread of the
/// pool. The callback must not block.
/// </summary>
internal sealed class RenewalTimer(Action callback) : ITimer
{
    private static readonly SortedSet<RenewalTimer> Waiting = new(
        Comparer<RenewalTimer>.Create(static (a, b) => (a._due, a._id).CompareTo((b._due, b._id)))
    );
    private static readonly long Origin = Stopwatch.GetTimestamp();
    private static Thread? _thread;
    private static long _lastId;

    private readonly long _id = Interlocked.Increment(ref _lastId);
    private readonly Action _callback = callback;
    private TimeSpan _due;

    private static TimeSpan Now => Stopwatch.GetElapsedTime(Origin);

    /// <inheritdoc/>
    public bool Change(TimeSpan dueTime, TimeSpan period)
    {
        lock (Waiting)
        {
            Waiting.Remove(this);
            _due = Now + dueTime;
            Waiting.Add(this);
            if (_thread is null)
            {
                _thread = new Thread(Run) { Name = "lattice-renewals", IsBackground = true };
                _thread.UnsafeStart();
            }

            Monitor.Pulse(Waiting);
            return true;
        }
    }

    /// <inheritdoc/>
    public void Dispose()
    {
        lock (Waiting)
        {
            Waiting.Remove(this);
        }
    }

    /// <inheritdoc/>
    public ValueTask DisposeAsync()
    {
        Dispose();
        return ValueTask.CompletedTask;
    }

    private static void Run()
    {
        while (true)
        {
            TakeNext()._callback();
        }
    }

    private static RenewalTimer TakeNext()
    {
        lock (Waiting)
        {
            while (true)
            {
                RenewalTimer? first = Waiting.Min;
                int waitMs = first is null ? Timeout.Infinite : (int)Math.Max(0, Math.Ceiling((first._due - Now).TotalMilliseconds));
                if (waitMs == 0)
                {
                    Waiting.Remove(first!);
                    return first!;
                }

                Monitor.Wait(Waiting, waitMs);
            }
        }
    }
}
