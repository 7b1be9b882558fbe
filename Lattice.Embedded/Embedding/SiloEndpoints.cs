using System.Net;
using Lattice.Embedded.Connections;
using Lattice.Node.Settings;
using Lattice.Silo;
using Lattice.Silo.Configuration;
using Lattice.Silo.Embedding;
using Microsoft.Extensions.Options;
using Orleans.Configuration;

namespace Lattice.Embedded.Embedding;

/// <summary>
/// Reconciles the addresses in <see cref="LatticeOptions.Peers"/> with those that the application configures for its silo. The
/// other nodes connect to the peers' addresses before they know Orleans' membership, so a different silo address is an error.
/// Without peers, the silo has the application's addresses.
/// </summary>
/// <param name="settings">Settings from the options.</param>
/// <param name="peer">This node in the peers; null: there are none.</param>
internal sealed class SiloEndpoints(NodeSettings settings, LatticePeer? peer)
    : IConfigureOptions<EndpointOptions>,
        IPostConfigureOptions<EndpointOptions>
{
    private readonly (string Host, int Port) _silo = HostPort.Parse(settings.Self.Address);
    private readonly (string Host, int Port) _gateway = HostPort.Parse(settings.Self.Gateway);
    private readonly Lazy<IPAddress> _address = new(() => HostAddress.Resolve(HostPort.Parse(settings.Self.Address).Host));

    /// <summary>Sets the defaults, before the application sets its own values.</summary>
    public void Configure(EndpointOptions options)
    {
        options.AdvertisedIPAddress = _address.Value;
        (options.SiloPort, options.GatewayPort) = (_silo.Port, _gateway.Port);
    }

    /// <summary>Checks the application's values.</summary>
    /// <exception cref="OrleansConfigurationException">They contradict the peers.</exception>
    public void PostConfigure(string? name, EndpointOptions options)
    {
        if (options.GatewayPort == 0)
        {
            throw new OrleansConfigurationException(
                "The application disables the silo's gateway (EndpointOptions.GatewayPort is 0), but a Lattice node needs it for its "
                    + "clients. Set a port."
            );
        }

        if (peer is null)
        {
            return;
        }

        if (options.SiloPort != _silo.Port || IPAddress.IsLoopback(options.AdvertisedIPAddress) != IPAddress.IsLoopback(_address.Value))
        {
            throw Contradiction("silo", settings.Self.Address, options.SiloPort);
        }

        if (peer.Gateway is { } gateway && options.GatewayPort != _gateway.Port)
        {
            throw Contradiction("gateway", gateway, options.GatewayPort);
        }

        if (_gateway.Host != _silo.Host)
        {
            options.GatewayListeningEndpoint ??= new IPEndPoint(HostAddress.Resolve(_gateway.Host), options.GatewayPort);
        }

        OrleansConfigurationException Contradiction(string what, string expected, int port) =>
            new(
                $"Peers of AddLattice has the {what} of node {settings.Node} at {expected}, but the application configures "
                    + $"{HostPort.Format(options.AdvertisedIPAddress.ToString(), port)} for Orleans (UseLocalhostClustering, "
                    + "ConfigureEndpoints, EndpointOptions or Orleans:Endpoints). Write that address into Peers on all nodes, or "
                    + "remove the configuration of Orleans' endpoints."
            );
    }

    /// <summary>Returns the settings with the addresses at which the silo listens.</summary>
    public NodeSettings Complete(EndpointOptions options)
    {
        string own = options.AdvertisedIPAddress.ToString();
        PeerSettings self = peer is null
            ? new PeerSettings(settings.Node, HostPort.Format(own, options.SiloPort), HostPort.Format(own, options.GatewayPort))
            : settings.Self with
            {
                Gateway = HostPort.Format(_gateway.Host, options.GatewayPort),
            };
        return settings with
        {
            Cluster = settings.Cluster with { Peers = [.. settings.Cluster.Peers.Select(p => p.Id == self.Id ? self : p)] },
        };
    }
}
