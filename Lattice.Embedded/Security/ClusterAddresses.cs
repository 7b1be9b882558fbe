using System.Net;
using Lattice.Node.Settings;
using Lattice.Silo.Configuration;

namespace Lattice.Embedded.Security;

/// <summary>
/// Addresses at which the cluster's nodes listen for nodes and clients. Orleans forwards a client's message to any silo address
/// that the client specifies. Without this check, a client could make a node connect to any host and port.
/// </summary>
internal sealed class ClusterAddresses(IClusterMembershipService membership, ILocalSiloDetails self, NodeSettings settings)
{
    private readonly HashSet<int> _gatewayPorts =
    [
        self.GatewayAddress.Endpoint.Port,
        .. settings.Cluster.Peers.Select(p => HostPort.Parse(p.Gateway).Port),
    ];

    /// <summary>Whether a known node listens at the address.</summary>
    public bool Contain(IPEndPoint address)
    {
        // A client on this host may have connected to the loopback address.
        if (
            address.Equals(self.GatewayAddress.Endpoint)
            || (IPAddress.IsLoopback(address.Address) && address.Port == self.GatewayAddress.Endpoint.Port)
        )
        {
            return true;
        }

        foreach (SiloAddress silo in membership.CurrentSnapshot.Members.Keys)
        {
            if (
                silo.Endpoint.Address.Equals(address.Address)
                && (silo.Endpoint.Port == address.Port || _gatewayPorts.Contains(address.Port))
            )
            {
                return true;
            }
        }

        return false;
    }
}
