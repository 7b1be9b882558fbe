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
    public static IClientBuilder UseLatticeCredentials(this IClientBuilder client, string? token, LatticeTls? tls = null) =>
        client.AddCredentials(token, tls, _ => { }, _ => { });

    internal static IClientBuilder AddCredentials(
        this IClientBuilder client,
        string? token,
        LatticeTls? tls,
        Action<AccessRefusedException> refused,
        Action<string> unusable
    )
    {
        client.AddOutgoingGrainCallFilter(new TokenFilter(token, refused));
        if (CreateHandshake(tls) is { } handshake)
        {
            client.Configure<ClientConnectionOptions>(o =>
                o.ConfigureConnection(connection =>
                    connection.Use(next => context => handshake.ConnectAsync(context, next, tellsOfSilence: true, unusable))
                )
            );
        }

        return client;
    }

    /// <summary>Creates the TLS handshake; null without TLS.</summary>
    internal static TlsHandshake? CreateHandshake(LatticeTls? tls)
    {
        if (tls is null)
        {
            return null;
        }

        var files = new TlsFiles(tls.CertificateFile, tls.KeyFile, tls.AuthorityFile, _ => { });
        _ = files.Current;
        return new TlsHandshake(files);
    }

    /// <summary>Describes a connection that failed in TLS, with what to check.</summary>
    internal static LatticeAccessException TlsFailure(string gateway, string problem) =>
        new(
            null,
            $"The connection to the gateway {gateway} failed: {problem}. Nothing was done. "
                + "Check this client's certificate, key and authority ([security] tls_certificate, tls_key and "
                + "tls_ca of the configuration, or LatticeClientOptions.Tls in an application), and whether the "
                + "cluster uses TLS."
        );

    /// <summary>Adds the token to every call, including Orleans' own, and reports rejections.</summary>
    private sealed class TokenFilter(string? token, Action<AccessRefusedException> refused) : IOutgoingGrainCallFilter
    {
        public async Task Invoke(IOutgoingGrainCallContext context)
        {
            if (token is not null)
            {
                RequestContext.Set(CallerContext.Token, token);
            }

            try
            {
                await context.Invoke().ConfigureAwait(false);
            }
            catch (AccessRefusedException refusal)
            {
                refused(refusal);
                throw;
            }

            if (context.Response?.Exception is AccessRefusedException answer)
            {
                refused(answer);
            }
        }
    }
}
