using Microsoft.Extensions.DependencyInjection;
using Orleans.Configuration;
using Orleans.Messaging;

namespace Lattice.Client;

/// <summary>
/// Connects a plain Orleans client to a Lattice cluster. For applications that host Lattice in their own silos and call their own
/// grains from outside.
/// </summary>
public static class LatticeGateways
{
    // Orleans' default is one minute.
    private static readonly TimeSpan Interval = TimeSpan.FromSeconds(5);

    /// <summary>
    /// Discovers the gateways from the cluster. One configured address is enough, and the client keeps working when that node is
    /// replaced.
    /// </summary>
    /// <param name="client">
    /// The Orleans client. Its token and TLS are set too, as by <see cref="LatticeCredentials.UseLatticeCredentials"/>. Its cluster id
    /// and service id become the <see cref="LatticeClientOptions.ClusterName"/>. If that is empty, the client keeps its own ids.
    /// </param>
    /// <param name="configure">Sets the options of the connection.</param>
    /// <returns>The same client.</returns>
    /// <exception cref="ArgumentException">An option is invalid.</exception>
    public static IClientBuilder UseLatticeGateways(this IClientBuilder client, Action<LatticeClientOptions> configure)
    {
        var options = new LatticeClientOptions();
        configure(options);
        options.Validate();
        if (options.ClusterName is { Length: > 0 } name)
        {
            client.Configure<ClusterOptions>(o => (o.ClusterId, o.ServiceId) = (name, name));
        }

        client.Configure<GatewayOptions>(o => o.GatewayListRefreshPeriod = Interval);
        client.Services.AddSingleton<IGatewayListProvider>(_ => new ClusterGateways(options));
        return client.UseLatticeCredentials(options.Token, options.Tls);
    }
}
