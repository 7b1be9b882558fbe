using Lattice.Core.Telemetry;
using Microsoft.Extensions.DependencyInjection;

namespace Lattice.Node.Telemetry;

internal static class TelemetryServices
{
    public static IServiceCollection AddTelemetry(this IServiceCollection services) =>
        services
            .AddSingleton<LatticeMeter>()
            .AddSingleton<RequestTally>()
            .AddSingleton<RequestMetrics>()
            .AddSingleton<RunningOperations>()
            .AddSingleton<ClusterMetrics>()
            .AddSingleton<LoadHistory>()
            .AddSingleton<NodeLoadSource>()
            .AddSingleton<NodeTraceSource>()
            .AddSingleton<TraceCollector>()
            .AddHostedService<MetricsInitializer>()
            .AddHostedService<LoadSampler>();
}
