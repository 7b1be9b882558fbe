using System.Net;
using Lattice.Node.Admission;
using Microsoft.AspNetCore.Connections;
using Microsoft.Extensions.Options;
using Orleans.Configuration;
using Orleans.Runtime.Messaging;

namespace Lattice.Embedded.Security;

/// <summary>Requires a proof of the cluster secret from every peer that connects to the silo port.</summary>
internal sealed class SiloConnectionGuard(ClusterSecret secret, IOptions<EndpointOptions> endpoints, AccessLog log) : IConnectionMiddleware
{
    public async Task OnConnectionAsync(ConnectionContext context, ConnectionDelegate next)
    {
        // The silo's own address has a generation, which a node gets only when it no longer follows a primary.
        var self = new IPEndPoint(endpoints.Value.AdvertisedIPAddress, endpoints.Value.SiloPort);
        string? problem = await secret.AcceptAsync(context, self).ConfigureAwait(false);
        if (problem is null)
        {
            await next(context).ConfigureAwait(false);
        }
        else if (problem.Length > 0)
        {
            log.Connection(AccessReason.Secret, "a connection to the port of nodes", context.RemoteEndPoint, problem);
        }
    }
}

/// <summary>
/// Requires the same proof from the peers of outgoing connections, because an attacker may have taken over a node's address.
/// </summary>
internal sealed class OutgoingSiloConnectionGuard(ClusterSecret secret, AccessLog log) : IConnectionMiddleware
{
    public async Task OnConnectionAsync(ConnectionContext context, ConnectionDelegate next)
    {
        if (await secret.ConnectAsync(context).ConfigureAwait(false) is { } problem)
        {
            log.Connection(AccessReason.Secret, "an outgoing connection to a node", context.RemoteEndPoint, problem);
            throw new ConnectionRefusedException(problem);
        }

        await next(context).ConfigureAwait(false);
    }
}
