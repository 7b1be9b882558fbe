using Lattice.Client.Core.Gateways;
using Lattice.Grains.Abstractions.Access;
using Lattice.Grains.Abstractions.Connections;
using Lattice.Grains.Access;
using Orleans.Configuration;

namespace Lattice.Client;

/// <summary>
/// Authenticates a plain Orleans client to a cluster with tokens or TLS. For applications that host Lattice in their own silos
/// and call their own grains from outside.
/// </summary>
public static class LatticeCredentials
{
    /// <summary>Adds the access token to every call, and encrypts the connections.</summary>
    /// <param name="client">The Orleans client.</param>
    /// <param name="token">The access token; null for none.</param>
    /// <param name="tls">Certificate files; null for unencrypted connections.</param>
    /// <returns>The same client.</returns>
    /// <exception cref="TlsFilesException">The certificate files cannot be used.</exception>
    public static IClientBuilder UseLatticeCredentials(this IClientBuilder client, string? token, LatticeTls? tls = null)
    {
        if (token is not null)
        {
            client.AddOutgoingGrainCallFilter(new TokenFilter(token));
        }

        if (ClientTls.CreateHandshake(tls) is { } handshake)
        {
            client.Configure<ClientConnectionOptions>(o =>
                o.ConfigureConnection(connection =>
                    connection.Use(next =>
                        context =>
                            handshake.ConnectAsync(
                                context.Transport,
                                encrypted => context.ContinueOverAsync(encrypted, next),
                                isClient: true,
                                static _ => { }
                            )
                    )
                )
            );
        }

        return client;
    }

    /// <summary>Adds the token to every call, including Orleans' own.</summary>
    private sealed class TokenFilter(string token) : IOutgoingGrainCallFilter
    {
        public async Task Invoke(IOutgoingGrainCallContext context)
        {
            RequestContext.Set(CallerContext.Token, token);
            await context.Invoke().ConfigureAwait(false);
        }
    }
}
