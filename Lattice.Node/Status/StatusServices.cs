using Microsoft.Extensions.DependencyInjection;

namespace Lattice.Node.Status;

internal static class StatusServices
{
    public static IServiceCollection AddStatus(this IServiceCollection services) =>
        services
            .AddSingleton<ArchiveState>()
            .AddSingleton<OtherHistories>()
            .AddHostedService(static provided => provided.GetRequiredService<OtherHistories>())
            .AddSingleton<NodeProblems>()
            .AddSingleton<Readiness>()
            .AddSingleton<NodeDescription>()
            .AddSingleton<NodeStatusSource>()
            .AddSingleton<StatusCollector>();
}
