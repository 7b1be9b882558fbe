using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using Lattice.Silo.Configuration;

namespace Lattice.TestSupport;

/// <summary>A certificate authority and the node certificates that it signed, as PEM files.</summary>
public sealed class TestCertificates : IDisposable
{
    private static readonly OidCollection Purposes = [new("1.3.6.1.5.5.7.3.1"), new("1.3.6.1.5.5.7.3.2")];

    private readonly TestFolder _folder = new();
    private readonly ECDsa _key = ECDsa.Create(ECCurve.NamedCurves.nistP256);
    private readonly X509Certificate2 _authority;

    public TestCertificates()
    {
        var request = new CertificateRequest("CN=authority", _key, HashAlgorithmName.SHA256);
        request.CertificateExtensions.Add(new X509BasicConstraintsExtension(true, false, 0, true));
        _authority = request.CreateSelfSigned(DateTimeOffset.UtcNow.AddDays(-100), DateTimeOffset.UtcNow.AddDays(1000));
        File.WriteAllText(_folder.File("ca.pem"), _authority.ExportCertificatePem());
    }

    /// <summary>Creates a certificate and the other files that a node needs for TLS.</summary>
    public TlsSettings Issue(string name, TimeSpan expiresIn)
    {
        var request = new CertificateRequest($"CN={name}", _key, HashAlgorithmName.SHA256);
        request.CertificateExtensions.Add(new X509EnhancedKeyUsageExtension(Purposes, critical: false));
        var names = new SubjectAlternativeNameBuilder();
        names.AddIpAddress(System.Net.IPAddress.Loopback);
        request.CertificateExtensions.Add(names.Build());
        DateTimeOffset now = DateTimeOffset.UtcNow;
        using X509Certificate2 certificate = request.Create(
            _authority,
            now.AddDays(-50),
            now + expiresIn,
            RandomNumberGenerator.GetBytes(8)
        );
        File.WriteAllText(_folder.File($"{name}.pem"), certificate.ExportCertificatePem());
        File.WriteAllText(_folder.File($"{name}.key"), _key.ExportPkcs8PrivateKeyPem());
        return new TlsSettings(_folder.File($"{name}.pem"), _folder.File($"{name}.key"), _folder.File("ca.pem"));
    }

    public void Dispose()
    {
        _authority.Dispose();
        _key.Dispose();
        _folder.Dispose();
    }
}
