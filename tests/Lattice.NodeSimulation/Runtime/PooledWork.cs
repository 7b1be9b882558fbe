using Lattice.Node.Hosting;

namespace Lattice.NodeSimulation.Runtime;

/// <summary>Runs background work on the one thread of the run.</summary>
internal sealed class PooledWork : BackgroundWork
{
    public override Task<T> RunAsync<T>(Func<T> work) => Task.Run(work);
}
