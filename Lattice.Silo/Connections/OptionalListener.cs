using System.Net;
using System.Net.Sockets;
using Microsoft.AspNetCore.Connections;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;

namespace Lattice.Silo.Connections;

/// <summary>
/// An address that the web host does without if it is taken. Several nodes of a machine may have the same port at different addresses,
/// and only one of them can have it at 127.0.0.1 too.
/// </summary>
internal sealed record OptionalAddress(EndPoint Address);

/// <summary>A transport for Kestrel that goes on without the <see cref="OptionalAddress"/>.</summary>
internal sealed class OptionalListener(IConnectionListenerFactory sockets, OptionalAddress optional, ILogger<OptionalListener> logger)
    : IConnectionListenerFactory
{
    /// <summary>Adds it if the host has such an address. Call it last, because a silo replaces the transports before it.</summary>
    public static void AddTo(IServiceCollection services)
    {
        if (services.Any(service => service.ServiceType == typeof(OptionalAddress)))
        {
            services.AddSingleton<IConnectionListenerFactory>(provided =>
                ActivatorUtilities.CreateInstance<OptionalListener>(provided, PacedSockets.Create(provided))
            );
        }
    }

    public async ValueTask<IConnectionListener> BindAsync(EndPoint endpoint, CancellationToken cancellationToken = default)
    {
        try
        {
            return await sockets.BindAsync(endpoint, cancellationToken).ConfigureAwait(false);
        }
        catch (Exception e) when (e is AddressInUseException or SocketException && endpoint.Equals(optional.Address))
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
