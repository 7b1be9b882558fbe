using System.Net.Security;
using Lattice.Etcd.Hosting;
using Lattice.Silo.Connections;
using Lattice.Silo.Security;
using Microsoft.AspNetCore.Connections;
using Microsoft.AspNetCore.Http.Features;

namespace Lattice.Silo.Etcd;

/// <summary>Gives etcd's endpoint the limits and the TLS of the gateway.</summary>
/// <param name="node">Services of the node.</param>
internal sealed class EtcdPort(IServiceProvider node) : IEtcdPort
{
    public IConnectionListenerFactory CreateTransport(IServiceProvider webServer) => PacedSockets.Create(webServer);

    public void Guard(IConnectionBuilder connections) =>
        ClientPort.Guard(
            connections,
            node,
            NodePort.Clients,
            "a connection to the etcd endpoint",
            [SslApplicationProtocol.Http2, SslApplicationProtocol.Http11]
        );

    public string? CertificateOf(IFeatureCollection connection) => connection.Get<CertificateName>()?.Name;

    public bool TryClaim(IFeatureCollection connection, string owner) => connection.Get<ConnectionShare>()?.ClaimOrClose(owner) != false;
}
