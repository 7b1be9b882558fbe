using System.Net;
using Lattice.Embedded.Connections;
using Microsoft.AspNetCore.Connections;
using Microsoft.AspNetCore.Server.Kestrel.Transport.Sockets;
using Microsoft.Extensions.DependencyInjection;

namespace Lattice.Silo.Connections;

/// <summary>Kestrel's own transport, with a <see cref="PacedListener"/>. Kestrel uses the transport that is registered last.</summary>
internal sealed class PacedSockets(SocketTransportFactory sockets) : IConnectionListenerFactory
{
    /// <param name="services">Those of the web host.</param>
    public static IConnectionListenerFactory Create(IServiceProvider services) =>
        new PacedSockets(ActivatorUtilities.CreateInstance<SocketTransportFactory>(services));

    public async ValueTask<IConnectionListener> BindAsync(EndPoint endpoint, CancellationToken cancellationToken = default) =>
        PacedListener.Of(await sockets.BindAsync(endpoint, cancellationToken).ConfigureAwait(false));
}
