namespace Lattice.Client;

/// <summary>Certificate files for a cluster with TLS, in PEM format. New connections use renewed files.</summary>
/// <param name="CertificateFile">The client's certificate, followed by intermediate certificates. Empty: none.</param>
/// <param name="KeyFile">The certificate's private key.</param>
/// <param name="AuthorityFile">The authority that signs the nodes' certificates. Others are not trusted.</param>
public sealed record LatticeTls(string CertificateFile, string KeyFile, string AuthorityFile)
{
    /// <summary>TLS without a client certificate, for nodes that do not require one. Set <see cref="AuthorityFile"/>.</summary>
    public LatticeTls()
        : this("", "", "") { }
}
