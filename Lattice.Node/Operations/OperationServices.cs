using Microsoft.Extensions.DependencyInjection;

namespace Lattice.Node.Operations;

internal static class OperationServices
{
    public static IServiceCollection AddOperations(this IServiceCollection services) =>
        services
            .AddSingleton<NodeTaskRunner>()
            .AddSingleton<CatalogStore>()
            .AddSingleton<ClusterObserver>()
            .AddSingleton<MajorityRecovery>()
            .AddSingleton<OperationCatalog>()
            .AddSingleton<AuditTrail>()
            .AddHostedService(static provided => provided.GetRequiredService<AuditTrail>())
            .AddHostedService<OperationScheduler>()
            .AddHostedService<Balancer>()
            .AddHostedService<RemovalReporter>()
            .AddHostedService<RecoveryReporter>();
}
