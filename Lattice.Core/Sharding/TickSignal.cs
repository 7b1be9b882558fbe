namespace Lattice.Core.Sharding;

/// <summary>Lets tasks wait for the node's ticks. They continue on the thread of the ticks, so the simulator can drive them.</summary>
internal sealed class TickSignal
{
    private TaskCompletionSource _tick = new();

    public void Tick() => Interlocked.Exchange(ref _tick, new TaskCompletionSource()).SetResult();

    // Each caller gets a task of its own. Of several that await one task, all but the first would continue on the thread pool.
    public Task NextAsync() =>
        Volatile
            .Read(ref _tick)
            .Task.ContinueWith(
                static _ => { },
                CancellationToken.None,
                TaskContinuationOptions.ExecuteSynchronously,
                TaskScheduler.Default
            );

    public async Task WaitAsync(int ticks)
    {
        for (int i = 0; i < ticks; i++)
        {
            await NextAsync().ConfigureAwait(false);
        }
    }
}
