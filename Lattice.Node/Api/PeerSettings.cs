using Lattice.Node.Settings;

namespace Lattice.Silo.Configuration;

/// <summary>An entry of <c>[[cluster.peers]]</c>.</summary>
/// <param name="Id">Node id, 1 to 999.</param>
/// <param name="Address">host:port for other nodes.</param>
/// <param name="Gateway">host:port for clients.</param>
public sealed record PeerSettings(int Id, string Address, string Gateway)
{
    private const int GatewayDistance = 25_000;

    /// <summary>
    /// Creates a peer with the default gateway port: the address's port plus 25,000, or minus 25,000 if the sum exceeds the
    /// highest port.
    /// </summary>
    public static PeerSettings WithDefaultGateway(int id, string address)
    {
        (string host, int port) = HostPort.Parse(address);
        return new PeerSettings(
            id,
            address,
            HostPort.Format(host, port + GatewayDistance <= HostPort.MaxPort ? port + GatewayDistance : port - GatewayDistance)
        );
    }
}
