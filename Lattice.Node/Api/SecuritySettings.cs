using Lattice.Node.Settings;
using static Lattice.Node.Settings.SettingDefinition;

namespace Lattice.Silo.Configuration;

/// <summary><c>[security]</c>: authentication and encryption.</summary>
/// <param name="TokensFile">File with the hashes of client tokens; empty: the node has no tokens.</param>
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

    /// <summary>Whether a node without tokens may serve other machines and users.</summary>
    public bool AllowsInsecure { get; init; }

    internal static IEnumerable<SettingDefinition> Schema =>
        [
            Optional(
                "security",
                "tokens_file",
                "File with access tokens, for example \"/etc/lattice/tokens.json\". Setting it switches authentication on, even "
                    + "if the file does not exist. Clients must then send a token that is stored in this file or in the cluster; "
                    + "'lattice token create' creates both kinds. Empty: the node serves only root and its own user on 127.0.0.1, "
                    + "unless insecure is set. If the cluster has required tokens before, it then starts only with allow_downgrade."
            ),
            Optional(
                "security",
                "operator_token_file",
                "File with the token that 'lattice' commands send when they use this configuration. LATTICE_TOKEN and "
                    + "--token-file take precedence. Empty: none."
            ),
            Optional(
                "security",
                "cluster_secret_file",
                "File with a secret that all nodes share, for example \"/etc/lattice/cluster.secret\". Connections from nodes "
                    + "without the secret are rejected. Required with tokens_file, unless TLS is configured. Empty: none."
            ),
            Optional(
                    "security",
                    "tls_certificate",
                    "PEM file with the certificate of this node. Enables mutual TLS on the ports for nodes and clients. A node's "
                        + "certificate needs the extended key usages serverAuth and clientAuth. A client's certificate must have only "
                        + "clientAuth. Empty: no TLS."
                )
                .In("Security.Tls.CertificateFile"),
            Optional("security", "tls_key", "PEM file with the private key of tls_certificate.").In("Security.Tls.KeyFile"),
            Optional(
                    "security",
                    "tls_ca",
                    "PEM file with the certificate authority, root or intermediate, that signs the certificates of nodes and clients. "
                        + "Use this authority for this cluster only."
                )
                .In("Security.Tls.AuthorityFile"),
            Choice(
                    "security",
                    "client_certificates",
                    [("required", false), ("optional", true)],
                    "With TLS: whether clients of the gateway and the etcd endpoint need a certificate. With \"optional\", a client "
                        + "can connect without a certificate and authenticate with a token alone. Nodes always need a certificate."
                )
                .In("Security.AcceptsClientsWithoutCertificate"),
            Choice(
                "security",
                "http",
                [("plain", HttpSecurity.Plain), ("tls", HttpSecurity.Tls), ("mutual-tls", HttpSecurity.MutualTls)],
                "What other machines need at the [metrics] address. \"plain\": HTTP is enough for metrics and health; the status page "
                    + "needs HTTPS if the node has TLS. \"tls\": HTTPS. \"mutual-tls\": HTTPS and a client certificate signed by tls_ca. "
                    + "With TLS, 127.0.0.1 serves metrics and health over HTTP in any case."
            ),
            Flag(
                    "security",
                    "insecure",
                    false,
                    "Let a node without tokens_file serve other machines and users. They can then read, change and delete everything, "
                        + "and each status says so."
                )
                .In("Security.AllowsInsecure"),
            Flag(
                    "security",
                    "allow_downgrade",
                    false,
                    "Let the node start without tokens_file or TLS although the cluster has required them so far. Set it to switch "
                        + "that protection off. The cluster stops requiring tokens or TLS when no node has them configured any more."
                )
                .In("Security.AllowsDowngrade"),
        ];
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
