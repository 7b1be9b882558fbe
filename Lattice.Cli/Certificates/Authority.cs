using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using Lattice.Protocol.Tls;

namespace Lattice.Cli.Certificates;

/// <summary>
/// A certificate authority with its key. Its certificates have the extensions that strict clients such as Python require.
/// </summary>
internal sealed class Authority(X509Certificate2 certificate) : IDisposable
{
    private const int LifetimeDays = 3650;
    private const int MaxCommonName = 64;

    // The clock of another host may be behind.
    private static readonly TimeSpan Backdating = TimeSpan.FromDays(1);

    public X509Certificate2 Certificate => certificate;

    public string KeyPem
    {
        get
        {
            using ECDsa key = certificate.GetECDsaPrivateKey()!;
            return key.ExportPkcs8PrivateKeyPem() + '\n';
        }
    }

    /// <summary>Creates an authority. Its name is unique, because two of them are trusted during a rotation.</summary>
    public static Authority Create(DateTimeOffset now)
    {
        using var key = ECDsa.Create(ECCurve.NamedCurves.nistP256);
        CertificateRequest request = CreateRequest($"Lattice authority {RandomNumberGenerator.GetHexString(8, lowercase: true)}", key);
        request.CertificateExtensions.Add(X509BasicConstraintsExtension.CreateForCertificateAuthority(pathLengthConstraint: 0));
        request.CertificateExtensions.Add(new X509KeyUsageExtension(X509KeyUsageFlags.KeyCertSign | X509KeyUsageFlags.CrlSign, true));
        return new Authority(request.CreateSelfSigned(now - (2 * Backdating), now.AddDays(LifetimeDays)));
    }

    public bool HasIssued(X509Certificate2 other) => other.IssuerName.RawData.AsSpan().SequenceEqual(certificate.SubjectName.RawData);

    /// <summary>Creates a key and its certificate.</summary>
    /// <exception cref="CommandFailedException">The authority expires before the certificate would.</exception>
    public IssuedCertificate Issue(CertificateHolder holder, DateTimeOffset now, int days)
    {
        DateTimeOffset end = now.AddDays(days);
        if (end > new DateTimeOffset(certificate.NotAfter))
        {
            throw new CommandFailedException(
                ExitCodes.Negative,
                FormattableString.Invariant($"The authority expires on {certificate.NotAfter.ToUniversalTime():yyyy-MM-dd}, ")
                    + "before the certificate would. Use fewer --days, or begin its rotation with 'lattice cert add-authority'. "
                    + "Nothing was written."
            );
        }

        using var key = ECDsa.Create(ECCurve.NamedCurves.nistP256);
        CertificateRequest request = CreateRequest(holder.Name, key);
        request.CertificateExtensions.Add(X509BasicConstraintsExtension.CreateForEndEntity(critical: true));
        request.CertificateExtensions.Add(new X509KeyUsageExtension(X509KeyUsageFlags.DigitalSignature, critical: true));
        request.CertificateExtensions.Add(new X509EnhancedKeyUsageExtension(PurposesOf(holder), critical: false));
        request.CertificateExtensions.Add(
            X509AuthorityKeyIdentifierExtension.CreateFromCertificate(
                certificate,
                includeKeyIdentifier: true,
                includeIssuerAndSerial: false
            )
        );
        if (holder.IsNode)
        {
            request.CertificateExtensions.Add(holder.EncodeAddresses());
        }

        var earliest = new DateTimeOffset(certificate.NotBefore);
        DateTimeOffset start = now - Backdating < earliest ? earliest : now - Backdating;
        using X509Certificate2 issued = request.Create(certificate, start, end, RandomNumberGenerator.GetBytes(16));
        return new IssuedCertificate(issued.ExportCertificatePem() + '\n', key.ExportPkcs8PrivateKeyPem() + '\n');
    }

    public void Dispose() => certificate.Dispose();

    private static OidCollection PurposesOf(CertificateHolder holder) =>
        holder.IsNode
            ? [new Oid(PeerCertificate.ServerPurpose), new Oid(PeerCertificate.ClientPurpose)]
            : [new Oid(PeerCertificate.ClientPurpose)];

    private static CertificateRequest CreateRequest(string commonName, ECDsa key)
    {
        var subject = new X500DistinguishedNameBuilder();
        subject.AddCommonName(commonName[..Math.Min(commonName.Length, MaxCommonName)]);
        var request = new CertificateRequest(subject.Build(), key, HashAlgorithmName.SHA256);
        request.CertificateExtensions.Add(new X509SubjectKeyIdentifierExtension(request.PublicKey, critical: false));
        return request;
    }
}

/// <summary>A certificate and its key, as PEM.</summary>
internal sealed record IssuedCertificate(string Certificate, string Key);
