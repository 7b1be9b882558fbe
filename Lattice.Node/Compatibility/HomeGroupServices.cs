using Lattice.Node.Hosting;
using Microsoft.Extensions.DependencyInjection;

namespace Lattice.Node.Compatibility;

internal static class HomeGroupServices
{
    public static IServiceCollection AddHomeGroups(this IServiceCollection services) =>
        services.AddWithEntry<HomeGroupRouter, IHomeGroups>().AddSingleton<HomeSessions>();
}
