using Microsoft.Extensions.Hosting;

namespace Lattice.Node.Hosting;

/// <summary>For a web server inside a node. It leaves the signals of the process to the node's host.</summary>
public sealed class DetachedLifetime : IHostLifetime
{
    public Task WaitForStartAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    public Task StopAsync(CancellationToken cancellationToken) => Task.CompletedTask;
}
