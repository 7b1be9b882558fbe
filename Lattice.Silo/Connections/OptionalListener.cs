using System.Net;
using System.Net.Sockets;
using Microsoft.AspNetCore.Connections;
using Microsoft.AspNetCore.Server.Kestrel.Transport.Sockets;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;

namespace Lattice.Silo.Connections;

/// <summary>
/// Kestrel's own transport, which does without one of its addresses if that is taken. Several nodes of a machine may have the same port
/// at different addresses, and only one of them can have it at 127.0.0.1 too.
/// </summary>
internal sealed class OptionalListener(SocketTransportFactory sockets, EndPoint optional, ILogger<OptionalListener> logger)
    : IConnectionListenerFactory
{
    /// <param name="services">Those of the web host.</param>
    /// <param name="optional">The address that may be taken.</param>
    public static OptionalListener Create(IServiceProvider services, EndPoint optional) =>
        ActivatorUtilities.CreateInstance<OptionalListener>(
            services,
            ActivatorUtilities.CreateInstance<SocketTransportFactory>(services),
            optional
        );

    public async ValueTask<IConnectionListener> BindAsync(EndPoint endpoint, CancellationToken cancellationToken = default)
    {
        try
        {
            return await sockets.BindAsync(endpoint, cancellationToken).ConfigureAwait(false);
        }
        catch (Exception e) when (e is AddressInUseException or SocketException && endpoint.Equals(optional))
        {
            logger.LogInformation(
                "Another process listens at {Address}, so this node serves its metrics only at its own address",
                endpoint
            );
            return new ClosedListener(endpoint);
        }
    }

    private sealed class ClosedListener(EndPoint address) : IConnectionListener
    {
        public EndPoint EndPoint => address;

        public ValueTask<ConnectionContext?> AcceptAsync(CancellationToken cancellationToken = default) => default;

        public ValueTask UnbindAsync(CancellationToken cancellationToken = default) => default;

        public ValueTask DisposeAsync() => default;
    }
}
