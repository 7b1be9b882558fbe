using Microsoft.Extensions.DependencyInjection;

namespace Lattice.Node.HomeGroups;

internal static class HomeGroupServices
{
    public static IServiceCollection AddHomeGroups(this IServiceCollection services) =>
        services.AddSingleton<HomeGroupRouter>().AddSingleton<HomeSessions>();
}
