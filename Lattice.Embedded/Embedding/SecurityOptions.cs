namespace Lattice.Silo.Embedding;

/// <summary><c>[security]</c>: Tokens, cluster secret and TLS.</summary>
public sealed class SecurityOptions : OptionsSection
{
    internal SecurityOptions() { }

    /// <summary>
    /// <c>tokens_file</c>: File with client tokens. If set, clients must send a token from this file or from the cluster.
    /// </summary>
    public string? TokensFile { get; set; }

    /// <summary><c>cluster_secret_file</c>: File with a secret that all silos of the cluster share.</summary>
    public string? ClusterSecretFile { get; set; }

    /// <summary><c>tls_certificate</c>: PEM file with the certificate of this node. Enables mutual TLS.</summary>
    public string? TlsCertificate { get; set; }

    /// <summary><c>tls_key</c>: PEM file with the private key of tls_certificate.</summary>
    public string? TlsKey { get; set; }

    /// <summary><c>tls_ca</c>: PEM file with the certificate authority of nodes and clients.</summary>
    public string? TlsCa { get; set; }

    /// <summary><c>client_certificates</c>: Whether clients need a certificate with TLS: "required" or "optional".</summary>
    public string? ClientCertificates { get; set; }

    /// <summary><c>insecure</c>: Whether a node without tokens may serve other machines and users. They can then do everything.</summary>
    public bool? Insecure { get; set; }

    /// <summary><c>allow_downgrade</c>: Whether the node may run without the tokens or the TLS that its cluster requires.</summary>
    public bool? AllowDowngrade { get; set; }
}
