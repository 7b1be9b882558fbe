using System.Net.Security;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using Lattice.Grains.Access;

namespace Lattice.Protocol.Tls;

/// <summary>
/// Loads the own certificate and the trusted authorities from PEM files. New connections use renewed files within seconds.
/// </summary>
/// <param name="certificate">File with the certificate, followed by the intermediate certificates; empty: none.</param>
/// <param name="key">File with the private key.</param>
/// <param name="authority">File with the certificates of one or more authorities.</param>
/// <param name="notRenewed">Called if changed files are invalid; the previous ones stay in use.</param>
/// <param name="time">Clock for the interval between checks; null for the system clock.</param>
internal sealed class TlsFiles(string certificate, string key, string authority, Action<string> notRenewed, TimeProvider? time = null)
{
    private static readonly TimeSpan Interval = TimeSpan.FromSeconds(2);

    private readonly Lock _gate = new();
    private readonly WatchedFiles _files = new(
        time ?? TimeProvider.System,
        Interval,
        [.. new[] { certificate, key, authority }.Where(file => file.Length > 0)]
    );
    private TlsMaterial? _material;

    /// <summary>The current certificates.</summary>
    /// <exception cref="TlsFilesException">The files are invalid, and no earlier valid version was loaded.</exception>
    public TlsMaterial Current
    {
        get
        {
            lock (_gate)
            {
                if (_files.HaveChanged() || _material is null)
                {
                    Renew();
                }

                return _material!;
            }
        }
    }

    /// <summary>Checks that other nodes accept the certificate.</summary>
    /// <exception cref="TlsFilesException">The other nodes would reject it, or the files are invalid.</exception>
    public void RequireAccepted()
    {
        if (Current.OwnProblem() is { } problem)
        {
            throw new TlsFilesException(
                $"The other nodes would reject this one: {problem}. Replace {certificate} and {key}. "
                    + "If the certificate is right, correct tls_ca or this machine's clock."
            );
        }
    }

    private void Renew()
    {
        try
        {
            _material = Read();
        }
        catch (Exception e) when (e is CryptographicException or IOException or UnauthorizedAccessException or ArgumentException)
        {
            string problem =
                $"The TLS files {certificate}, {key} and {authority} cannot be used: {e.Message.TrimEnd('.')}. "
                + "They must be PEM files that this user can read, and the key must belong to the certificate.";
            if (_material is null)
            {
                throw new TlsFilesException(problem, e);
            }

            notRenewed(problem);
        }
    }

    private TlsMaterial Read()
    {
        SslStreamCertificateContext? own = null;
        if (certificate.Length > 0 || key.Length > 0)
        {
            var chain = new X509Certificate2Collection();
            chain.ImportFromPemFile(certificate);
            own = SslStreamCertificateContext.Create(LoadWithKey(certificate, key), chain, offline: true);
        }

        var authorities = new X509Certificate2Collection();
        authorities.ImportFromPemFile(authority);
        return authorities.Count == 0
            ? throw new CryptographicException($"{authority} holds no certificate")
            : new TlsMaterial(own, authorities);
    }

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
}

/// <summary>Certificates of a connection.</summary>
/// <param name="Own">The own certificate; null for a client without one.</param>
/// <param name="Authorities">Authorities that sign the certificates of peers.</param>
internal sealed record TlsMaterial(SslStreamCertificateContext? Own, X509Certificate2Collection Authorities)
{
    /// <summary>Trusts only the given authorities and none of the machine's trust store.</summary>
    public X509ChainPolicy Policy()
    {
        var policy = new X509ChainPolicy { TrustMode = X509ChainTrustMode.CustomRootTrust, RevocationMode = X509RevocationMode.NoCheck };
        policy.CustomTrustStore.AddRange(Authorities);
        return policy;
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
        SslPolicyErrors errors = chain.Build(Own.TargetCertificate) ? SslPolicyErrors.None : SslPolicyErrors.RemoteCertificateChainErrors;
        return PeerCertificate.GetRejection(Own.TargetCertificate, chain, errors, asNode, whose: "the own certificate");
    }
}
