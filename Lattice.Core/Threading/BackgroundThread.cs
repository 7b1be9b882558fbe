using System.Runtime.ExceptionServices;
using Lattice.Core.Disk;

namespace Lattice.Core.Threading;

/// <summary>
/// Runs long work on a thread of its own, at low priority. On Linux a thread inherits the priority of the thread that starts it. If
/// low-priority work completed a task, the thread pool could be left with a slow thread.
/// </summary>
public static class BackgroundThread
{
    private const int Niceness = 15;

    /// <summary>Runs the work at low priority and waits for it. It must not complete tasks that others wait for.</summary>
    /// <exception cref="Exception">The exception of the work.</exception>
    public static T Run<T>(Func<T> work)
    {
        T? result = default;
        ExceptionDispatchInfo? failure = null;
        var thread = new Thread(() =>
        {
            try
            {
                // .NET's thread priorities have no effect on Linux.
                if (OperatingSystem.IsLinux())
                {
                    Posix.SetNiceness(Niceness);
                }

                result = work();
            }
            catch (Exception e)
            {
                failure = ExceptionDispatchInfo.Capture(e);
            }
        })
        {
            IsBackground = true,
            Name = "lattice-background",
        };
        thread.Start();
        thread.Join();
        failure?.Throw();
        return result!;
    }

    /// <inheritdoc cref="Run{T}(Func{T})"/>
    internal static void Run(Action work) =>
        Run(() =>
        {
            work();
            return true;
        });
}
