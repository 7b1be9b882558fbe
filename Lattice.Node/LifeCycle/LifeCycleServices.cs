using Lattice.Node.Divergences;
using Microsoft.Extensions.DependencyInjection;

namespace Lattice.Node.LifeCycle;

internal static class LifeCycleServices
{
    public static IServiceCollection AddLifeCycle(this IServiceCollection services) =>
        services
            .AddSingleton<DivergenceInvestigation>()
            .AddSingleton<DivergenceHalt>()
            .AddSingleton<NodeStop>()
            .AddHostedService<DivergenceFollowUp>();
}
