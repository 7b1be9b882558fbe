namespace Lattice.Client.Core;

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
}
