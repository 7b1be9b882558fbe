namespace Lattice.Etcd;

/// <summary>Wakes all waiters. A waiter takes <see cref="Next"/> before it checks its condition, so it misses no change.</summary>
internal sealed class Signal
{
    private TaskCompletionSource? _next;

    public Task Next
    {
        get
        {
            if (Volatile.Read(ref _next) is { } existing)
            {
                return existing.Task;
            }

            var created = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
            return (Interlocked.CompareExchange(ref _next, created, null) ?? created).Task;
        }
    }

    public void Pulse() => Interlocked.Exchange(ref _next, null)?.SetResult();
}
