using Lattice.NodeSimulation.Archives;

namespace Lattice.NodeSimulation.Standbys;

/// <summary>A process without replicas, such as a standby's node or a command. Its timers and replies end with it.</summary>
/// <param name="clock">The clock of its machine.</param>
internal sealed class OtherProcess(VirtualClock events, TimeProvider clock) : TimeProvider
{
    public bool IsAlive { get; private set; } = true;

    public BucketCaller Caller => new(() => IsAlive, (delay, action) => events.After(delay, () => Enter(action)));

    /// <summary>Called after the work that an event has begun.</summary>
    public Action? AfterEvent { get; init; }

    public override long TimestampFrequency => clock.TimestampFrequency;

    public void Die() => IsAlive = false;

    public override long GetTimestamp() => clock.GetTimestamp();

    public override DateTimeOffset GetUtcNow() => clock.GetUtcNow();

    public override ITimer CreateTimer(TimerCallback callback, object? state, TimeSpan dueTime, TimeSpan period) =>
        clock.CreateTimer(_ => Enter(() => callback(state)), null, dueTime, period);

    /// <summary>Returns a task with the outcome of another one, which never completes after the end of the process.</summary>
    public Task<T> Receive<T>(Task<T> outside)
    {
        var inside = new TaskCompletionSource<T>(TaskCreationOptions.RunContinuationsAsynchronously);
        _ = PassOnAsync();
        return inside.Task;

        async Task PassOnAsync()
        {
            await ((Task)outside).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            Enter(() => inside.SetFromTask(outside));
        }
    }

    private void Enter(Action action)
    {
        if (IsAlive)
        {
            action();
            events.After(0, () => AfterEvent?.Invoke());
        }
    }
}
