namespace Lattice.Protocol.Threading;

internal static class TaskWaits
{
    /// <summary>Waits for the task, the timeout or the cancellation, and never throws. Returns whether the task has succeeded.</summary>
    public static async ValueTask<bool> WaitAtMostAsync(
        this Task task,
        TimeSpan timeout,
        TimeProvider time,
        CancellationToken cancellation = default
    )
    {
        await task.WaitAsync(timeout, time, cancellation).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        return task.IsCompletedSuccessfully;
    }

    /// <summary>Observes a later exception of an abandoned task, so that it does not surface as an unobserved one.</summary>
    public static void Observe(Task? task) =>
        _ = task?.ContinueWith(
            static t => _ = t.Exception,
            CancellationToken.None,
            TaskContinuationOptions.OnlyOnFaulted | TaskContinuationOptions.ExecuteSynchronously,
            TaskScheduler.Default
        );
}
