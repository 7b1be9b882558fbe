using System.Diagnostics.CodeAnalysis;

namespace Lattice.Protocol.Threading;

/// <summary>Repeats background work until a stop, which ends it without an exception. Any other exception of a step ends it too.</summary>
internal static class Repeat
{
    /// <summary>Runs a step after each interval. A slow step delays the next one.</summary>
    [SuppressMessage("Usage", "CA1816", Justification = "The finalizer of the timer must not run.")]
    public static async Task EveryAsync(TimeSpan interval, Func<CancellationToken, Task> step, TimeProvider time, CancellationToken stop)
    {
        using var timer = new PeriodicTimer(interval, time);

        // The services of a simulated process that has died are never stopped, and the finalizer would continue them on its own thread.
        GC.SuppressFinalize(timer);
        try
        {
            while (await timer.WaitForNextTickAsync(stop).ConfigureAwait(false))
            {
                await step(stop).ConfigureAwait(false);
            }
        }
        catch (OperationCanceledException) when (stop.IsCancellationRequested)
        {
            // The owner stops.
        }
    }

    /// <inheritdoc cref="EveryAsync(TimeSpan, Func{CancellationToken, Task}, TimeProvider, CancellationToken)"/>
    public static Task EveryAsync(TimeSpan interval, Action step, TimeProvider time, CancellationToken stop)
    {
        return EveryAsync(interval, StepAsync, time, stop);

        Task StepAsync(CancellationToken cancellation)
        {
            step();
            return Task.CompletedTask;
        }
    }

    /// <summary>Runs a step at once, and again after each pause that it returns.</summary>
    public static async Task WithPausesAsync(Func<CancellationToken, Task<TimeSpan>> step, TimeProvider time, CancellationToken stop)
    {
        while (!stop.IsCancellationRequested)
        {
            TimeSpan pause = await step(stop).ConfigureAwait(false);
            await Task.Delay(pause, time, stop).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }
    }
}
