namespace Lattice.Core.Threading;

/// <summary>
/// Timers for background work that may start up to <see cref="Slack"/> late. All timers due within that time share one wake-up of
/// one thread. .NET's own timers wake their thread about three times per due timer, which was a quarter of the activity of an idle
/// node.
/// </summary>
public class BackgroundTimeProvider : TimeProvider
{
    /// <summary>Maximum delay of a timer.</summary>
    internal static readonly TimeSpan Slack = TimeSpan.FromMilliseconds(100);

    // Shorter timers run on time.
    private static readonly TimeSpan ShortestWithSlack = TimeSpan.FromSeconds(1);

    private readonly Lock _gate = new();
    private readonly HashSet<BackgroundTimer> _timers = [];
    private readonly ThreadParker _parker = new();
    private long _wakesAt = long.MaxValue;

    private protected BackgroundTimeProvider() { }

    /// <summary>The instance of this process.</summary>
    public static BackgroundTimeProvider Shared { get; } = Start();

    /// <inheritdoc/>
    public override ITimer CreateTimer(TimerCallback callback, object? state, TimeSpan dueTime, TimeSpan period)
    {
        var timer = new BackgroundTimer(this, callback, state);
        timer.Change(dueTime, period);
        return timer;
    }

    private static BackgroundTimeProvider Start()
    {
        var provider = new BackgroundTimeProvider();
        new Thread(provider.Work) { Name = "lattice-timers", IsBackground = true }.Start();
        return provider;
    }

    private void Work()
    {
        var due = new List<BackgroundTimer>();
        while (true)
        {
            TimeSpan left = TakeDue(due);
            if (due.Count == 0)
            {
                _parker.Sleep(left);
                continue;
            }

            foreach (BackgroundTimer timer in due)
            {
                ThreadPool.UnsafeQueueUserWorkItem(timer, preferLocal: false);
            }

            due.Clear();
        }
    }

    /// <summary>Takes the timers that are due, and returns the time until the next one must run.</summary>
    private TimeSpan TakeDue(List<BackgroundTimer> due)
    {
        lock (_gate)
        {
            long now = GetTimestamp();
            _wakesAt = long.MaxValue;
            foreach (BackgroundTimer timer in _timers)
            {
                if (timer.Due <= now)
                {
                    due.Add(timer);
                    timer.Due = timer.Period == Timeout.InfiniteTimeSpan ? long.MaxValue : Math.Max(timer.Due + Ticks(timer.Period), now);
                }

                _wakesAt = Math.Min(_wakesAt, timer.Latest);
            }

            _timers.RemoveWhere(static timer => timer.Due == long.MaxValue);
            return _wakesAt == long.MaxValue ? Timeout.InfiniteTimeSpan : GetElapsedTime(now, Math.Max(now, _wakesAt));
        }
    }

    private void Set(BackgroundTimer timer, TimeSpan dueTime, TimeSpan period)
    {
        bool isFirst = false;
        lock (_gate)
        {
            timer.Period = period <= TimeSpan.Zero ? Timeout.InfiniteTimeSpan : period;
            timer.Slack = (timer.Period > TimeSpan.Zero ? timer.Period : dueTime) >= ShortestWithSlack ? Ticks(Slack) : 0;
            timer.Due = dueTime < TimeSpan.Zero || timer.IsDisposed ? long.MaxValue : GetTimestamp() + Ticks(dueTime);
            if (timer.Due == long.MaxValue)
            {
                _timers.Remove(timer);
            }
            else
            {
                _timers.Add(timer);
                isFirst = timer.Latest < _wakesAt;
            }
        }

        if (isFirst)
        {
            _parker.Wake();
        }
    }

    private long Ticks(TimeSpan time) => (long)Math.Ceiling(time.TotalSeconds * TimestampFrequency);

    private sealed class BackgroundTimer(BackgroundTimeProvider owner, TimerCallback callback, object? state) : ITimer, IThreadPoolWorkItem
    {
        private readonly ExecutionContext? _context = ExecutionContext.Capture();
        private volatile bool _disposed;

        // Owned by the provider, and protected by its lock.
        public long Due { get; set; } = long.MaxValue;

        public long Slack { get; set; }

        public bool IsDisposed => _disposed;

        public TimeSpan Period { get; set; }

        public long Latest => Due == long.MaxValue ? Due : Due + Slack;

        public bool Change(TimeSpan dueTime, TimeSpan period)
        {
            if (!_disposed)
            {
                owner.Set(this, dueTime, period);
            }

            return !_disposed;
        }

        public void Execute()
        {
            if (_disposed)
            {
                return;
            }

            if (_context is null)
            {
                callback(state);
            }
            else
            {
                ExecutionContext.Run(_context, new ContextCallback(callback), state);
            }
        }

        public void Dispose()
        {
            _disposed = true;
            owner.Set(this, Timeout.InfiniteTimeSpan, Timeout.InfiniteTimeSpan);
        }

        public ValueTask DisposeAsync()
        {
            Dispose();
            return ValueTask.CompletedTask;
        }
    }
}
