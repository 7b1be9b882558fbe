namespace Lattice.Silo.Embedding;

/// <summary><c>[network]</c>: Connections.</summary>
public sealed class NetworkOptions : OptionsSection
{
    internal NetworkOptions() { }

    /// <summary><c>tcp_nodelay</c>: Whether small messages are sent immediately.</summary>
    public bool? TcpNodelay { get; set; }

    /// <summary><c>max_connections</c>: Maximum number of client connections.</summary>
    public int? MaxConnections { get; set; }

    /// <summary><c>proxies</c>: IP addresses or networks that may use all connections of a port, separated by commas.</summary>
    public string? Proxies { get; set; }

    /// <summary><c>gateway_on_all_addresses</c>: Whether the gateway listens on all addresses of the host.</summary>
    public bool? GatewayOnAllAddresses { get; set; }
}
