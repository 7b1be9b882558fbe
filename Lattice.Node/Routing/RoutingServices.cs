using Lattice.Node.Hosting;
using Microsoft.Extensions.DependencyInjection;

namespace Lattice.Node.Routing;

internal static class RoutingServices
{
    public static IServiceCollection AddRouting(this IServiceCollection services) =>
        services
            .AddSingleton<LeaderChangeNotifier>()
            .AddSingleton<RemoteGroups>()
            .AddSingleton<GroupRoutes>()
            .AddSingleton(static provided => new LeaderRouter(
                provided.GetRequiredService<NodeInfo>().Node,
                provided.GetRequiredService<GroupRoutes>()
            ))
            .AddSingleton<ReachedRevisions>()
            .AddSingleton<ShardRouter>()
            .AddWithEntry<SystemRecordStore, ISystemRecordStore>()
            .AddSingleton<IOwnRequests, OwnRequests>()
            .AddSingleton<GatewayDirectory>()
            .AddSingleton<TopologySource>()
            .AddHostedService(static provided => provided.GetRequiredService<ShardRouter>());
}
