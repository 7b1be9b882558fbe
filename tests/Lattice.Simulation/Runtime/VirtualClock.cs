namespace Lattice.Simulation.Runtime;

/// <summary>
/// Simulated time and its event queue. Single-threaded: everything in a simulated cluster is an event here. Events run in the
/// order of time, then of scheduling, so a run is a function of its seed. Times are microseconds since the start.
/// </summary>
internal class VirtualClock : TimeProvider
{
    public const long Millisecond = 1_000;

    public const long Second = 1_000_000;

    private static readonly DateTimeOffset Epoch = new(2030, 1, 1, 0, 0, 0, TimeSpan.Zero);

    // Flows into every continuation, so a change of threads is noticed even if the continuation schedules no event.
    private static readonly AsyncLocal<VirtualClock?> Owner = new(change =>
    {
        if (change.CurrentValue is { } clock && !clock.IsOwnThread)
        {
            clock._foreignCall = Environment.StackTrace;
        }
    });

    private readonly PriorityQueue<ScheduledEvent, (long Time, long Sequence)> _queue = new();
    private long _sequence;
    private int _thread;
    private volatile string? _foreignCall;

    /// <summary>Microseconds since the start.</summary>
    public long Now { get; private set; }

    /// <summary>Number of executed events.</summary>
    public long Executed { get; private set; }

    /// <summary>Runs the action at the given time, or next if that is in the past.</summary>
    public ScheduledEvent At(long time, Action action)
    {
        ScheduledEvent scheduled = new(action);
        if (_foreignCall is not null)
        {
            return scheduled;
        }

        _queue.Enqueue(scheduled, (Math.Max(time, Now), _sequence++));
        return scheduled;
    }

    /// <summary>Runs the action after a delay in microseconds.</summary>
    public ScheduledEvent After(long delay, Action action) => At(Now + delay, action);

    /// <summary>Executes the next event; false: there is none.</summary>
    public bool Step()
    {
        while (_queue.TryDequeue(out ScheduledEvent? next, out (long Time, long Sequence) due))
        {
            if (next.Action is not { } action)
            {
                continue;
            }

            Now = due.Time;
            Executed++;
            next.Cancel();
            action();
            return true;
        }

        return false;
    }

    /// <summary>
    /// Executes events until the given time or until the condition holds. Returns false if the condition does not hold by then.
    /// </summary>
    public bool RunUntil(long time, Func<bool>? condition = null)
    {
        bool holds = false;
        Confine(() => holds = Run(time, condition));
        return holds;
    }

    /// <summary>Runs code whose tasks have to continue on this thread.</summary>
    public void Confine(Action action)
    {
        // With the context of a test runner, they would continue on the thread pool.
        (SynchronizationContext? context, VirtualClock? owner) = (SynchronizationContext.Current, Owner.Value);
        SynchronizationContext.SetSynchronizationContext(null);
        (_thread, Owner.Value) = (Environment.CurrentManagedThreadId, this);
        try
        {
            action();
        }
        finally
        {
            Owner.Value = owner;
            SynchronizationContext.SetSynchronizationContext(context);
        }
    }

    protected virtual bool IsOwnThread => _thread == Environment.CurrentManagedThreadId;

    /// <summary>Calls a step until it returns false.</summary>
    protected virtual void Repeat(Func<bool> step)
    {
        while (step()) { }
    }

    private bool Run(long time, Func<bool>? condition)
    {
        bool holds = false;
        Repeat(Advance);
        return holds || condition is null;

        bool Advance()
        {
            if (_foreignCall is { } stack)
            {
                throw new SimulationFailure($"Code ran on another thread, so the run is not repeatable.{Environment.NewLine}{stack}");
            }

            holds = condition?.Invoke() == true;
            if (!holds && _queue.TryPeek(out _, out (long Time, long Sequence) due) && due.Time <= time)
            {
                Step();
                return true;
            }

            Now = holds ? Now : Math.Max(Now, time);
            return false;
        }
    }

    public override long TimestampFrequency => Second;

    public override long GetTimestamp() => Now;

    public override DateTimeOffset GetUtcNow() => Epoch.AddMicroseconds(Now);

    public override ITimer CreateTimer(TimerCallback callback, object? state, TimeSpan dueTime, TimeSpan period) =>
        new VirtualTimer(this, () => callback(state), dueTime, period);

    internal sealed class ScheduledEvent(Action action)
    {
        public Action? Action { get; private set; } = action;

        /// <summary>Cancels the event if it has not run yet.</summary>
        public void Cancel() => Action = null;
    }

    private sealed class VirtualTimer : ITimer
    {
        private readonly VirtualClock _clock;
        private readonly Action _callback;
        private TimeSpan _period;
        private ScheduledEvent? _next;

        public VirtualTimer(VirtualClock clock, Action callback, TimeSpan dueTime, TimeSpan period)
        {
            _clock = clock;
            _callback = callback;
            Change(dueTime, period);
        }

        public bool Change(TimeSpan dueTime, TimeSpan period)
        {
            _next?.Cancel();
            _period = period;
            _next = dueTime == Timeout.InfiniteTimeSpan ? null : _clock.After((long)dueTime.TotalMicroseconds, Fire);
            return true;
        }

        public void Dispose() => _next?.Cancel();

        public ValueTask DisposeAsync()
        {
            Dispose();
            return ValueTask.CompletedTask;
        }

        private void Fire()
        {
            if (_period != Timeout.InfiniteTimeSpan && _period > TimeSpan.Zero)
            {
                _next = _clock.After((long)_period.TotalMicroseconds, Fire);
            }

            _callback();
        }
    }
}
