using Lattice.Protocol.Tls;

namespace Lattice.Client.Core.Gateways;

internal static class ClientTls
{
    /// <summary>Creates the TLS handshake; null without TLS.</summary>
    public static TlsHandshake? CreateHandshake(LatticeTls? tls)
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
    public static LatticeAccessException Failure(string gateway, string problem) =>
        new(
            null,
            $"The connection to the gateway {gateway} failed: {problem}. Nothing was done. "
                + "Check the node's certificate, and this client's certificate, key and authority "
                + "([security] tls_certificate, tls_key and tls_ca of the configuration, or LatticeClientOptions.Tls in an application), "
                + "and whether the cluster uses TLS."
        );
}
