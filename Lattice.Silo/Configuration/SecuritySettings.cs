using Lattice.Node.Hosting;

namespace Lattice.Silo.Configuration;

/// <summary><c>[security]</c>: authentication and encryption. Off by default.</summary>
/// <param name="TokensFile">File with the hashes of client tokens; empty: clients need no token.</param>
/// <param name="OperatorTokenFile">File with the token for commands that read this configuration; empty: none.</param>
/// <param name="ClusterSecretFile">File with the secret that nodes share; empty: none.</param>
/// <param name="Tls">TLS settings for connections of nodes and clients; null: no TLS.</param>
/// <param name="Http">Transport security of the <c>[metrics]</c> endpoint.</param>
public sealed record SecuritySettings(
    string TokensFile,
    string OperatorTokenFile,
    string ClusterSecretFile,
    TlsSettings? Tls,
    HttpSecurity Http
)
{
    /// <summary>Whether clients may use TLS without a certificate of their own.</summary>
    public bool AcceptsClientsWithoutCertificate { get; init; }

    /// <summary>Whether the node may run without the tokens or the TLS that its cluster requires.</summary>
    public bool AllowsDowngrade { get; init; }

    internal IEnumerable<string> ListProtections()
    {
        (string Name, bool IsOn)[] all =
        [
            (Protection.Tokens, TokensFile.Length > 0),
            (Protection.ClusterSecret, ClusterSecretFile.Length > 0),
            (Protection.Tls, Tls is not null),
            (Protection.ClientCertificates, Tls is not null && !AcceptsClientsWithoutCertificate),
            (Protection.Https, Http != HttpSecurity.Plain),
            (Protection.HttpsClientCertificates, Http == HttpSecurity.MutualTls),
        ];
        return all.Where(protection => protection.IsOn).Select(protection => protection.Name);
    }
}

/// <summary>PEM files for TLS.</summary>
/// <param name="CertificateFile">Certificate of this node, with any intermediate certificates.</param>
/// <param name="KeyFile">Private key of the certificate.</param>
/// <param name="AuthorityFile">Certificate authority of nodes and clients.</param>
public sealed record TlsSettings(string CertificateFile, string KeyFile, string AuthorityFile);

/// <summary>Transport security of the endpoint for metrics and health checks.</summary>
public enum HttpSecurity
{
    /// <summary>HTTP without TLS.</summary>
    Plain,

    /// <summary>HTTPS without client certificates.</summary>
    Tls,

    /// <summary>HTTPS with client certificates.</summary>
    MutualTls,
}
