using Lattice.Core.Threading;

namespace Lattice.Node.Hosting;

/// <summary>Runs work on a thread of its own, at low priority. The simulator replaces it.</summary>
internal class BackgroundWork
{
    public virtual Task<T> RunAsync<T>(Func<T> work) =>
        Task.Factory.StartNew(
            () => BackgroundThread.Run(work),
            CancellationToken.None,
            TaskCreationOptions.LongRunning,
            TaskScheduler.Default
        );
}
