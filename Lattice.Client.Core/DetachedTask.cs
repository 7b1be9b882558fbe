namespace Lattice.Client;

internal static class DetachedTask
{
    /// <summary>
    /// Starts background work that outlives the call that needs it first. It does not inherit the caller's scheduler, trace and
    /// other ambient values.
    /// </summary>
    public static Task Run(Func<Task> work)
    {
        if (ExecutionContext.IsFlowSuppressed())
        {
            return Task.Run(work);
        }

        using (ExecutionContext.SuppressFlow())
        {
            return Task.Run(work);
        }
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
