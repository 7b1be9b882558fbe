using Lattice.Orleans;
using Lattice.Orleans.Membership;
using Microsoft.Extensions.DependencyInjection;
using Orleans.Messaging;

namespace Orleans.Hosting;

/// <summary>Connects an Orleans client to silos whose membership is stored in a Lattice cluster.</summary>
public static class LatticeClientBuilderExtensions
{
    /// <summary>Finds the application's silos through Lattice.</summary>
    /// <param name="client">The client. Its cluster id and service id must be those of the silos, see <c>ClusterOptions</c>.</param>
    /// <param name="configure">Sets the options.</param>
    /// <returns>The same client.</returns>
    public static IClientBuilder UseLatticeClustering(this IClientBuilder client, Action<LatticeClusteringOptions>? configure = null)
    {
        client.Services.AddMembershipTable(configure);
        client.Services.AddSingleton<IGatewayListProvider, LatticeGatewayList>();
        return client;
    }
}
