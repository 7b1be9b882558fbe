using System.Net.Security;
using Lattice.Grains.Abstractions.Connections;
using Lattice.Node.Admission;
using Lattice.Protocol.Tls;
using Microsoft.AspNetCore.Connections;

namespace Lattice.Embedded.Security;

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
        builder.Use(next => context => AcceptAsync(context, next, peer, what, protocols));

    /// <summary>Like <see cref="Guard"/>, but some connections may also do without TLS. Their first byte decides.</summary>
    public void GuardUnlessPlain(IConnectionBuilder builder, TlsPeer peer, string what, Func<ConnectionContext, bool> mayBePlain) =>
        builder.Use(next =>
            async context =>
            {
                bool isPlain = mayBePlain(context) && !await TlsHandshake.BeginsAsync(context.Transport.Input).ConfigureAwait(false);
                await (isPlain ? next(context) : AcceptAsync(context, next, peer, what, protocols: null)).ConfigureAwait(false);
            }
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

    private Task AcceptAsync(
        ConnectionContext context,
        ConnectionDelegate next,
        TlsPeer peer,
        string what,
        List<SslApplicationProtocol>? protocols
    ) =>
        _handshake.AcceptAsync(
            context.Transport,
            encrypted =>
            {
                context.Features.Set(EncryptedConnection.Mark);
                return context.ContinueOverAsync(encrypted, next);
            },
            peer,
            problem => log.Connection(AccessReason.Certificate, what, context.RemoteEndPoint, problem),
            protocols,
            name => context.Features.Set(new CertificateName(name))
        );
}
