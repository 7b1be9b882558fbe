using System.Net.Security;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;

namespace Lattice.Protocol.Tls;

/// <summary>Certificates of a connection.</summary>
/// <param name="Own">The own certificate; null for a client without one.</param>
/// <param name="Authorities">Authorities that sign the certificates of peers: roots, or intermediate ones.</param>
internal sealed record TlsMaterial(SslStreamCertificateContext? Own, X509Certificate2Collection Authorities)
{
    private const X509ChainStatusFlags UnknownRoot = X509ChainStatusFlags.PartialChain | X509ChainStatusFlags.UntrustedRoot;

    /// <summary>Reads PEM files. Without a certificate and a key, there is no own certificate.</summary>
    public static TlsMaterial Read(string certificateFile, string keyFile, string authorityFile)
    {
        SslStreamCertificateContext? own = null;
        if (certificateFile.Length > 0 || keyFile.Length > 0)
        {
            var chain = new X509Certificate2Collection();
            chain.ImportFromPemFile(certificateFile);
            own = SslStreamCertificateContext.Create(LoadWithKey(certificateFile, keyFile), chain, offline: true);
        }

        var authorities = new X509Certificate2Collection();
        authorities.ImportFromPemFile(authorityFile);
        return authorities.Count == 0
            ? throw new CryptographicException($"{authorityFile} holds no certificate")
            : new TlsMaterial(own, authorities);
    }

    /// <summary>Trusts only the given authorities and none of the machine's trust store.</summary>
    public X509ChainPolicy Policy()
    {
        var policy = new X509ChainPolicy { TrustMode = X509ChainTrustMode.CustomRootTrust, RevocationMode = X509RevocationMode.NoCheck };
        policy.CustomTrustStore.AddRange(Authorities);
        policy.ExtraStore.AddRange(Authorities);

        // Without a root, every handshake would try to download one.
        policy.DisableCertificateDownloads = !Authorities.All(IsRoot);
        return policy;
    }

    /// <summary>Returns why the certificate of a peer is rejected; null if it is accepted.</summary>
    public string? GetRejection(X509Certificate? certificate, X509Chain? chain, SslPolicyErrors errors, bool mustBeNode)
    {
        bool isTrusted = !errors.HasFlag(SslPolicyErrors.RemoteCertificateChainErrors) || ReachesIntermediateAuthority(chain);
        return PeerCertificate.GetRejection(certificate, chain, isTrusted, mustBeNode);
    }

    /// <summary>
    /// Returns why nodes reject the own certificate, which has to serve both ends of a connection; null if they accept it.
    /// </summary>
    /// <param name="asNode">Whether the certificate has to be that of a node.</param>
    public string? OwnProblem(bool asNode = true)
    {
        if (Own is null)
        {
            return "this client has no certificate, which nodes require unless [security] client_certificates is \"optional\"";
        }

        using var chain = new X509Chain { ChainPolicy = Policy() };
        chain.ChainPolicy.ExtraStore.AddRange(Own.IntermediateCertificates.ToArray());
        chain.ChainPolicy.ApplicationPolicy.Add(new Oid(PeerCertificate.ClientPurpose));
        bool isTrusted = chain.Build(Own.TargetCertificate) || ReachesIntermediateAuthority(chain);
        return PeerCertificate.GetRejection(Own.TargetCertificate, chain, isTrusted, asNode, whose: "the own certificate");
    }

    /// <summary>Whether one of two sets of a node trusts the certificate of the other, as in each step of a rotation.</summary>
    public bool SharesTrustWith(TlsMaterial other) =>
        (this with { Authorities = other.Authorities }).OwnProblem() is null
        || (other with { Authorities = Authorities }).OwnProblem() is null;

    private static bool IsRoot(X509Certificate2 authority) =>
        authority.SubjectName.RawData.AsSpan().SequenceEqual(authority.IssuerName.RawData);

    private static X509Certificate2 LoadWithKey(string certificateFile, string keyFile)
    {
        var loaded = X509Certificate2.CreateFromPemFile(certificateFile, keyFile);
        if (!OperatingSystem.IsWindows())
        {
            return loaded;
        }

        // Windows does handshakes in another process, which cannot use a key that is only in the memory of this one.
        using (loaded)
        {
            return X509CertificateLoader.LoadPkcs12(loaded.Export(X509ContentType.Pkcs12), password: null);
        }
    }

    /// <summary>
    /// .NET trusts only roots. A chain whose one fault is its unknown root is valid as far as it goes, with its signatures, times and
    /// purposes. It is trusted if one of its issuers is an authority.
    /// </summary>
    private bool ReachesIntermediateAuthority(X509Chain? chain) =>
        chain is not null
        && chain.ChainStatus.All(fault => (fault.Status & ~UnknownRoot) == X509ChainStatusFlags.NoError)
        && chain.ChainElements.Skip(1).Any(issuer => IsAuthority(issuer.Certificate));

    private bool IsAuthority(X509Certificate2 certificate) =>
        Authorities.Any(authority => authority.RawDataMemory.Span.SequenceEqual(certificate.RawDataMemory.Span));
}
