using System.Diagnostics.CodeAnalysis;

namespace Lattice.Node.Hosting;

internal static class ServiceTimer
{
    /// <summary>
    /// Starts a timer that its service disposes. It is not finalized: the services of a simulated process that has died are never
    /// stopped, and the finalizer would continue them on its own thread.
    /// </summary>
    [SuppressMessage("Usage", "CA1816", Justification = "The finalizer of the timer must not run.")]
    public static PeriodicTimer Start(TimeSpan period, TimeProvider time)
    {
        var timer = new PeriodicTimer(period, time);
        GC.SuppressFinalize(timer);
        return timer;
    }
}
