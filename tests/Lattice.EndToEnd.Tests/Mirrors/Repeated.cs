namespace Lattice.EndToEnd.Tests.Mirrors;

/// <summary>Repeats a step in the background until it is disposed of. A failure of the step fails the test then.</summary>
internal sealed class Repeated : IAsyncDisposable
{
    private readonly Task _running;
    private volatile bool _stops;
    private int _steps;

    /// <param name="step">Returns whether it counts.</param>
    /// <param name="loops">Number of the steps at a time.</param>
    public Repeated(Func<Task<bool>> step, int loops = 1) =>
        _running = Task.WhenAll(Enumerable.Range(0, loops).Select(_ => Task.Run(() => RunAsync(step))));

    public async Task WaitForMoreAsync(int steps)
    {
        int wanted = Volatile.Read(ref _steps) + steps;
        await Eventually.HoldsAsync(() => _running.IsCompleted || Volatile.Read(ref _steps) >= wanted, TestMirror.Timeout, "more steps");
    }

    public async ValueTask DisposeAsync()
    {
        _stops = true;
        await _running;
    }

    private async Task RunAsync(Func<Task<bool>> step)
    {
        while (!_stops)
        {
            Interlocked.Add(ref _steps, await step() ? 1 : 0);
        }
    }
}
