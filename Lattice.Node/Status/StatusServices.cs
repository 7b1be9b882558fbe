using Lattice.Core.Hosting;
using Lattice.Node.Withdrawals;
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
            .AddSingleton(static provided => new Readiness(
                provided.GetRequiredService<ReplicaHost>(),
                provided.GetRequiredService<TimeProvider>()
            )
            {
                Withdrawals = provided.GetRequiredService<NodeWithdrawals>(),
            })
            .AddSingleton<NodeDescription>()
            .AddSingleton<NodeStatusSource>()
            .AddSingleton<StatusCollector>();
}
