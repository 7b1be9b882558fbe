using System.Net;
using Lattice.Embedded.Membership;
using Microsoft.Extensions.Options;
using Orleans.Configuration;

namespace Lattice.Embedded.Hosting;

/// <summary>
/// Name and addresses of the silo, like Orleans' own implementation, but with a persistent generation
/// (<see cref="SiloGeneration"/>).
/// </summary>
/// <param name="silo">Name of the silo.</param>
/// <param name="cluster">Id of the cluster.</param>
/// <param name="endpoints">Addresses of the silo.</param>
/// <param name="node">The node, opened on the first access to the address.</param>
internal sealed class NodeSiloDetails(
    IOptions<SiloOptions> silo,
    IOptions<ClusterOptions> cluster,
    IOptions<EndpointOptions> endpoints,
    Lazy<NodeOpening> node
) : ILocalSiloDetails
{
    private readonly Lazy<SiloAddress> _address = new(() =>
        SiloAddress.New(endpoints.Value.AdvertisedIPAddress, endpoints.Value.SiloPort, node.Value.Generation)
    );

    /// <inheritdoc/>
    public string Name => silo.Value.SiloName;

    /// <inheritdoc/>
    public string ClusterId => cluster.Value.ClusterId;

    /// <inheritdoc/>
    public string DnsHostName { get; } = Dns.GetHostName();

    /// <inheritdoc/>
    public SiloAddress SiloAddress => _address.Value;

    /// <inheritdoc/>
    public SiloAddress GatewayAddress { get; } = SiloAddress.New(endpoints.Value.AdvertisedIPAddress, endpoints.Value.GatewayPort, 0);
}
