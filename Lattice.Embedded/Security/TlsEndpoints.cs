using System.Net.Security;
using Lattice.Grains.Connections;
using Lattice.Node.Admission;
using Lattice.Protocol.Tls;
using Microsoft.AspNetCore.Connections;

namespace Lattice.Silo.Security;

/// <summary>Configures TLS on the ports of a node.</summary>
internal sealed class TlsEndpoints(TlsFiles files, AccessLog log)
{
    private readonly TlsHandshake _handshake = new(files);

    /// <summary>Requires TLS for incoming connections.</summary>
    /// <param name="builder">Connection pipeline of the port.</param>
    /// <param name="peer">Peers to accept.</param>
    /// <param name="what">Description of the port for the log.</param>
    /// <param name="protocols">Application protocols to negotiate; null: none.</param>
    public void Guard(IConnectionBuilder builder, TlsPeer peer, string what, List<SslApplicationProtocol>? protocols = null) =>
        builder.Use(next =>
            context =>
                _handshake.AcceptAsync(
                    context.Transport,
                    encrypted => context.ContinueOverAsync(encrypted, next),
                    peer,
                    problem => log.Connection(AccessReason.Certificate, what, context.RemoteEndPoint, problem),
                    protocols,
                    name => context.Features.Set(new CertificateName(name))
                )
        );

    /// <summary>Uses TLS for connections to other nodes.</summary>
    public void Encrypt(IConnectionBuilder builder) =>
        builder.Use(next =>
            context =>
                _handshake.ConnectAsync(
                    context.Transport,
                    encrypted => context.ContinueOverAsync(encrypted, next),
                    isClient: false,
                    problem => log.Connection(AccessReason.Certificate, "an outgoing connection to a node", context.RemoteEndPoint, problem)
                )
        );
}
