using System.IO.Pipelines;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using Lattice.Protocol.Streams;
using Lattice.Protocol.Tls;

namespace Lattice.Cluster.Tests.Security;

/// <summary>A company's root has signed an intermediate authority for the cluster, and one for something else.</summary>
public sealed class AuthorityTests : IDisposable
{
    private const string Server = PeerCertificate.ServerPurpose;
    private const string Client = PeerCertificate.ClientPurpose;

    private readonly TestFolder _folder = new();
    private readonly X509Certificate2 _root = Create("root", issuer: null);
    private readonly X509Certificate2 _issuing;

    public AuthorityTests()
    {
        _issuing = Create("issuing", _root);
        File.WriteAllText(_folder.File("ca.crt"), _issuing.ExportCertificatePem());
        Write("node", Create("node", _issuing, [Server, Client]));
    }

    public void Dispose() => _folder.Dispose();

    [Theory]
    [InlineData("alone", true)]
    [InlineData("with its whole chain", true)]
    [InlineData("of the root", false)]
    [InlineData("of another intermediate authority", false)]
    [InlineData("of an authority with the same name", false)]
    [InlineData("expired", false)]
    [InlineData("only for servers", false)]
    public async Task An_intermediate_authority_admits_only_what_it_has_signed(string certificate, bool isAccepted)
    {
        X509Certificate2 sibling = Create("sibling", _root);
        X509Certificate2[] chain = certificate switch
        {
            "alone" => [Create("shop", _issuing, [Client])],
            "with its whole chain" => [Create("shop", _issuing, [Client]), _issuing, _root],
            "of the root" => [Create("shop", _root, [Client]), _issuing, _root],
            "of another intermediate authority" => [Create("shop", sibling, [Client]), sibling, _issuing, _root],
            "of an authority with the same name" => [Create("shop", Create("issuing", issuer: null), [Client]), _issuing],
            "expired" => [Create("shop", _issuing, [Client], days: -1)],
            _ => [Create("shop", _issuing, [Server])],
        };
        Write("shop", chain);

        Assert.Equal(isAccepted, await IsAcceptedAsync(FilesOf("shop"), FilesOf("node")));
    }

    [Theory]
    [InlineData("only for servers", "for this purpose")]
    [InlineData("only for clients", "is not that of a node")]
    [InlineData("of another authority", "is not signed by the authority")]
    [InlineData("expired", "expired on")]
    public void A_node_keeps_its_certificate_and_reports_a_renewed_one_that_is(string fault, string reported)
    {
        var time = new ManualTime();
        List<string> logged = [];
        var files = new TlsFiles(_folder.File("node.crt"), _folder.File("node.key"), _folder.File("ca.crt"), logged.Add, time)
        {
            IsOfNode = true,
        };
        files.RequireAccepted();

        Write(
            "node",
            fault switch
            {
                "only for servers" => Create("wrong", _issuing, [Server]),
                "only for clients" => Create("wrong", _issuing, [Client]),
                "of another authority" => Create("wrong", _root, [Server, Client]),
                _ => Create("wrong", _issuing, [Server, Client], days: -1),
            }
        );
        foreach (int _ in Enumerable.Range(0, 3))
        {
            time.Pass(TimeSpan.FromSeconds(3));
            Assert.Equal("CN=node", files.Current.Own!.TargetCertificate.Subject);
        }

        Assert.Contains(reported, files.CheckFiles(), StringComparison.Ordinal);
        Assert.Equal(files.CheckFiles(), Assert.Single(logged));

        Write("node", Create("right", _issuing, [Server, Client]));
        time.Pass(TimeSpan.FromSeconds(3));
        Assert.Null(files.CheckFiles());
        Assert.Equal("CN=right", files.Current.Own!.TargetCertificate.Subject);
    }

    [Theory]
    [InlineData(false, "CN=node")]
    [InlineData(true, "CN=renewed")]
    public void A_node_changes_to_another_authority_only_while_it_also_trusts_the_former_one(bool trustsFormer, string used)
    {
        var time = new ManualTime();
        var files = new TlsFiles(_folder.File("node.crt"), _folder.File("node.key"), _folder.File("ca.crt"), _ => { }, time)
        {
            IsOfNode = true,
        };
        files.RequireAccepted();

        X509Certificate2 other = Create("other", issuer: null);
        Write("node", Create("renewed", other, [Server, Client]));
        File.WriteAllLines(_folder.File("ca.crt"), [other.ExportCertificatePem(), trustsFormer ? _issuing.ExportCertificatePem() : ""]);
        time.Pass(TimeSpan.FromSeconds(3));

        Assert.Equal(used, files.Current.Own!.TargetCertificate.Subject);
        Assert.Equal(trustsFormer, files.CheckFiles() is null);
    }

    /// <summary>Without purposes, the certificate is that of an authority.</summary>
    private static X509Certificate2 Create(string name, X509Certificate2? issuer, string[]? purposes = null, int days = 10)
    {
        using var key = ECDsa.Create(ECCurve.NamedCurves.nistP256);
        var request = new CertificateRequest($"CN={name}", key, HashAlgorithmName.SHA256);
        request.CertificateExtensions.Add(
            purposes is null
                ? X509BasicConstraintsExtension.CreateForCertificateAuthority()
                : new X509EnhancedKeyUsageExtension([.. purposes.Select(purpose => new Oid(purpose))], critical: false)
        );
        DateTimeOffset now = DateTimeOffset.UtcNow;
        if (issuer is null)
        {
            return request.CreateSelfSigned(now.AddDays(-20), now.AddDays(20));
        }

        return request
            .Create(
                issuer,
                new DateTimeOffset(issuer.NotBefore),
                purposes is null ? new DateTimeOffset(issuer.NotAfter) : now.AddDays(days),
                RandomNumberGenerator.GetBytes(8)
            )
            .CopyWithPrivateKey(key);
    }

    private static async Task<bool> IsAcceptedAsync(TlsFiles client, TlsFiles node)
    {
        var there = new Pipe();
        var back = new Pipe();
        bool isAccepted = false;
        Task connecting = new TlsHandshake(client).ConnectAsync(
            new DuplexPipe(back.Reader, there.Writer),
            encrypted => encrypted.Input.ReadAsync().AsTask(),
            isClient: true,
            _ => { }
        );
        await new TlsHandshake(node).AcceptAsync(
            new DuplexPipe(there.Reader, back.Writer),
            _ => Task.FromResult(isAccepted = true),
            TlsPeer.Client,
            _ => { }
        );
        await back.Writer.CompleteAsync();
        await connecting.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing | ConfigureAwaitOptions.ContinueOnCapturedContext);
        return isAccepted;
    }

    private TlsFiles FilesOf(string name) =>
        new(_folder.File($"{name}.crt"), _folder.File($"{name}.key"), _folder.File("ca.crt"), Assert.Fail);

    private void Write(string name, params X509Certificate2[] chain)
    {
        using ECDsa key = chain[0].GetECDsaPrivateKey()!;
        File.WriteAllLines(_folder.File($"{name}.crt"), chain.Select(certificate => certificate.ExportCertificatePem()));
        File.WriteAllText(_folder.File($"{name}.key"), key.ExportPkcs8PrivateKeyPem());
    }
}
