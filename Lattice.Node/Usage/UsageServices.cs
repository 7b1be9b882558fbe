using Microsoft.Extensions.DependencyInjection;

namespace Lattice.Node.Usage;

internal static class UsageServices
{
    public static IServiceCollection AddUsage(this IServiceCollection services) =>
        services.AddSingleton<LocalUsage>().AddSingleton<ClusterUsage>().AddHostedService<UsageTracker>();
}
