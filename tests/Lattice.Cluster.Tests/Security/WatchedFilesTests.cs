using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using System.Text;
using Lattice.Embedded.Security;
using Lattice.Grains.Access;
using Lattice.Node.Admission;
using Lattice.Protocol.Tls;
using Microsoft.Extensions.Logging.Abstractions;

namespace Lattice.Cluster.Tests.Security;

/// <summary>
/// Secrets that change while a node runs, mounted as in Kubernetes: each file is a link through <c>..data</c>, which links to the
/// folder of the current version.
/// </summary>
public sealed class WatchedFilesTests : IDisposable
{
    private readonly TestFolder _folder = new();
    private readonly ManualTime _time = new();
    private int _version;

    public void Dispose() => _folder.Dispose();

    [Fact]
    [Full(Part.Linux)]
    [Promise]
    public void A_token_revoked_in_a_mounted_secret_is_refused()
    {
        string writable = _folder.File("tokens.json");
        var file = new TokenFile(writable);
        string token = file.Create("shop", LatticeRole.Write, expires: null, _time.Now);
        Mount(("tokens.json", File.ReadAllBytes(writable)));
        var tokens = new TokenStore(
            new WatchedTokenFile(new TokenFile(_folder.File("mount", "tokens.json")), _time),
            NullLogger<TokenStore>.Instance
        );
        Assert.Null(tokens.Find(token)!.RefusalAt(_time.Now));

        file.Revoke("shop", _time.Now);
        Mount(("tokens.json", File.ReadAllBytes(writable)));
        _time.Now += TimeSpan.FromSeconds(2);

        Assert.Equal(AccessRefusal.TokenRevoked, tokens.Find(token)!.RefusalAt(_time.Now));
    }

    [Fact]
    [Full(Part.Linux)]
    [Promise]
    public void A_certificate_renewed_in_a_mounted_secret_is_used()
    {
        (byte[] certificate, byte[] key) first = Certificate("CN=first");
        Mount(("tls.crt", first.certificate), ("tls.key", first.key), ("ca.crt", first.certificate));
        string Mounted(string name) => _folder.File("mount", name);
        var files = new TlsFiles(Mounted("tls.crt"), Mounted("tls.key"), Mounted("ca.crt"), problem => Assert.Fail(problem), _time);
        Assert.Equal("CN=first", files.Current.Own!.TargetCertificate.Subject);

        (byte[] certificate, byte[] key) second = Certificate("CN=second");
        Mount(("tls.crt", second.certificate), ("tls.key", second.key), ("ca.crt", second.certificate));
        _time.Now += TimeSpan.FromSeconds(3);

        Assert.Equal("CN=second", files.Current.Own.TargetCertificate.Subject);
    }

    [Fact]
    public void A_change_that_preserves_time_and_length_is_detected()
    {
        string path = _folder.File("secret");
        File.WriteAllText(path, "one");
        DateTime written = File.GetLastWriteTimeUtc(path);
        var watched = new WatchedFiles(_time, TimeSpan.FromSeconds(1), path);
        Assert.True(watched.HaveChanged());

        File.WriteAllText(path, "two");
        File.SetLastWriteTimeUtc(path, written);
        Assert.False(watched.HaveChanged());
        _time.Now += TimeSpan.FromSeconds(1);

        Assert.True(watched.HaveChanged());
        _time.Now += TimeSpan.FromSeconds(1);
        Assert.False(watched.HaveChanged());
    }

    /// <summary>Replaces the mounted files like the kubelet.</summary>
    private void Mount(params (string Name, byte[] Content)[] files)
    {
        string current = FormattableString.Invariant($"..{++_version}");
        Directory.CreateDirectory(_folder.File("mount", current));
        foreach ((string name, byte[] content) in files)
        {
            File.WriteAllBytes(_folder.File("mount", current, name), content);
            if (_version == 1)
            {
                File.CreateSymbolicLink(_folder.File("mount", name), Path.Combine("..data", name));
            }
        }

        string data = _folder.File("mount", "..data");
        if (_version > 1)
        {
            Directory.Delete(data);
        }

        Directory.CreateSymbolicLink(data, current);
    }

    private static (byte[] Certificate, byte[] Key) Certificate(string name)
    {
        using var key = ECDsa.Create(ECCurve.NamedCurves.nistP256);
        var request = new CertificateRequest(name, key, HashAlgorithmName.SHA256);
        using X509Certificate2 certificate = request.CreateSelfSigned(DateTimeOffset.UtcNow.AddDays(-1), DateTimeOffset.UtcNow.AddDays(1));
        return (Encoding.ASCII.GetBytes(certificate.ExportCertificatePem()), Encoding.ASCII.GetBytes(key.ExportPkcs8PrivateKeyPem()));
    }
}
