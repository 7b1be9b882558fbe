using Microsoft.Extensions.DependencyInjection;

namespace Lattice.Node.Routing;

internal static class RoutingServices
{
    public static IServiceCollection AddRouting(this IServiceCollection services) =>
        services
            .AddSingleton<LeaderChangeNotifier>()
            .AddSingleton<RemoteGroups>()
            .AddSingleton<HostShards>()
            .AddSingleton<ShardRouter>()
            .AddSingleton<SystemGroup>()
            .AddSingleton<SystemRecordStore>()
            .AddSingleton<GatewayDirectory>()
            .AddSingleton<TopologySource>()
            .AddHostedService(static provided => provided.GetRequiredService<ShardRouter>());
}
