using System.Net;
using System.Net.Sockets;
using Lattice.Grains.Connections;
using Microsoft.AspNetCore.Connections;
using Microsoft.Extensions.DependencyInjection;

namespace Lattice.Client.Compatibility;

/// <summary>
/// Opens the connections of an Orleans client. Replaces Orleans' own factory, which does not report when it starts to connect.
/// </summary>
/// <param name="dials">Called before each connection attempt.</param>
internal sealed class GatewayDialer(Action dials) : IConnectionFactory
{
    /// <summary>Replaces the connection factory in an Orleans client's services.</summary>
    public void AddTo(IServiceCollection services)
    {
        foreach (ServiceDescriptor orleans in services.Where(s => s.ServiceType == typeof(IConnectionFactory)).ToList())
        {
            services.Remove(orleans);
            services.Add(new ServiceDescriptor(orleans.ServiceType, orleans.ServiceKey, this));
        }
    }

    /// <inheritdoc/>
    public async ValueTask<ConnectionContext> ConnectAsync(EndPoint endpoint, CancellationToken cancellationToken = default)
    {
        dials();
        var socket = new Socket(endpoint.AddressFamily, SocketType.Stream, ProtocolType.Tcp) { NoDelay = true };
        try
        {
            await socket.ConnectAsync(endpoint, cancellationToken).ConfigureAwait(false);
            socket.SetSocketOption(SocketOptionLevel.Socket, SocketOptionName.KeepAlive, true);
            return new SocketConnection(socket);
        }
        catch
        {
            socket.Dispose();
            throw;
        }
    }
}
