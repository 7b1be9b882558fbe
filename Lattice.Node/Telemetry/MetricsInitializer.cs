using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;

namespace Lattice.Node.Telemetry;

/// <summary>Creates the metrics that no other service depends on, so that they measure from the start of the node.</summary>
internal sealed class MetricsInitializer(IServiceProvider services) : IHostedService
{
    /// <inheritdoc/>
    public Task StartAsync(CancellationToken cancellationToken)
    {
        services.GetRequiredService<RequestMetrics>();
        services.GetRequiredService<ClusterMetrics>();
        return Task.CompletedTask;
    }

    /// <inheritdoc/>
    public Task StopAsync(CancellationToken cancellationToken) => Task.CompletedTask;
}
