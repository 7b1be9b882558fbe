using Lattice.Node.Admission;
using Microsoft.Extensions.DependencyInjection;

namespace Lattice.Node.Shards;

internal static class ShardServices
{
    public static IServiceCollection AddShards(this IServiceCollection services) =>
        services.AddSingleton<IShardRequests>(static node =>
            ActivatorUtilities.CreateInstance<ShardRequests>(node, LocalClients.CreateOwn(node, countsReads: true))
        );
}
