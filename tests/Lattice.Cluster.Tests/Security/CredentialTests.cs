using System.IO.Pipelines;
using Lattice.Client;
using Lattice.Embedded.Security;
using Lattice.Grains;
using Lattice.Grains.Access;
using Lattice.Protocol.Streams;
using Lattice.Protocol.Tls;
using Lattice.Silo.Configuration;
using Lattice.Silo.Server;

namespace Lattice.Cluster.Tests.Security;

/// <summary>Expiring certificates and tokens, and differing tokens files, are reported before they cause rejections.</summary>
public sealed class CredentialTests : IDisposable
{
    private readonly TestFolder _folder = new();
    private readonly TestCertificates _certificates = new();

    public void Dispose()
    {
        _certificates.Dispose();
        _folder.Dispose();
    }

    [Fact]
    public async Task A_node_with_an_expired_certificate_exits_with_the_code_of_a_configuration_error()
    {
        await using var cluster = new InProcessCluster(nodes: 1);
        TlsSettings expired = _certificates.Issue("node1", TimeSpan.FromDays(-2));
        var errors = new StringWriter();

        int exitCode = await LatticeServer.RunAsync(
            cluster.Settings(1) with
            {
                Security = Secured(tls: expired),
            },
            errors,
            CancellationToken.None
        );

        Assert.Equal(LatticeServer.CannotStart, exitCode);
        Assert.Contains("'CN=node1' expired on", errors.ToString(), StringComparison.Ordinal);
        Assert.Contains($"Replace {expired.CertificateFile}", errors.ToString(), StringComparison.Ordinal);
    }

    [Fact]
    public async Task An_application_cannot_start_its_node_with_an_expired_certificate()
    {
        await using var cluster = new InProcessCluster(nodes: 1);
        SecuritySettings security = Secured(tls: _certificates.Issue("node1", TimeSpan.FromDays(-2)));

        TlsFilesException refused = await Assert.ThrowsAsync<TlsFilesException>(() =>
            InProcessNode.StartAsync(cluster.Settings(1) with { Security = security })
        );

        Assert.Contains("'CN=node1' expired on", refused.Message, StringComparison.Ordinal);
    }

    [Fact]
    public void Credentials_that_prevent_a_start_are_errors_and_those_that_expire_soon_are_warnings()
    {
        var tokens = new TokenFile(_folder.File("tokens.json"));
        tokens.Create("shop", LatticeRole.Read, DateTimeOffset.UtcNow.AddDays(20), DateTimeOffset.UtcNow);
        tokens.Create("later", LatticeRole.Read, DateTimeOffset.UtcNow.AddDays(40), DateTimeOffset.UtcNow);
        SecuritySettings sound = Secured(tokens.Path, _certificates.Issue("node1", TimeSpan.FromDays(10)));

        Assert.Empty(SecurityFileCheck.Errors(sound));
        Assert.Collection(
            SecurityFileCheck.Warnings(sound, DateTimeOffset.UtcNow),
            first => Assert.Contains("certificate 'CN=node1' expires on", first, StringComparison.Ordinal),
            second => Assert.Contains("token 'shop' expires on", second, StringComparison.Ordinal)
        );

        string error = Assert.Single(SecurityFileCheck.Errors(Secured(tls: _certificates.Issue("node2", TimeSpan.FromDays(-1)))));
        Assert.Contains("'CN=node2' expired on", error, StringComparison.Ordinal);
    }

    [Fact]
    public async Task The_status_shows_expiring_credentials_and_nodes_that_accept_different_tokens()
    {
        var first = new TokenFile(_folder.File("1.json"));
        string token = first.Create("operator", LatticeRole.Admin, DateTimeOffset.UtcNow.AddDays(3), DateTimeOffset.UtcNow);
        File.Copy(first.Path, _folder.File("2.json"));
        TlsSettings tls = _certificates.Issue("node", TimeSpan.FromDays(2));
        await using var cluster = new InProcessCluster(nodes: 2);
        await using InProcessNode one = await InProcessNode.StartAsync(cluster.Settings(1) with { Security = Secured(first.Path, tls) });
        await using InProcessNode two = await InProcessNode.StartAsync(
            cluster.Settings(2) with
            {
                Security = Secured(_folder.File("2.json"), tls),
            }
        );
        var options = new LatticeClientOptions
        {
            ClusterName = "test",
            Token = token,
            Tls = new LatticeTls(tls.CertificateFile, tls.KeyFile, tls.AuthorityFile),
        };
        options.Gateways.Add(cluster.Settings(1).Self.Gateway);
        await using LatticeClient client = await LatticeClient.ConnectAsync(options);

        ClusterStatus status = await InProcessCluster.WaitForStatusAsync(
            client,
            s => s.Nodes.Count(n => n.Reachable) == 2,
            "both nodes answer"
        );
        Assert.Equal(
            ["certificate 'CN=node'", "token 'operator'"],
            status.Nodes[0].ExpiringCredentials.Select(c => $"{c.Kind} '{c.Name}'")
        );
        Assert.Equal(status.Nodes[0].TokensFingerprint, status.Nodes[1].TokensFingerprint);

        new TokenFile(_folder.File("2.json")).Create("stray", LatticeRole.Read, expires: null, DateTimeOffset.UtcNow);
        await InProcessCluster.WaitForStatusAsync(
            client,
            s => s.Nodes.Select(n => n.TokensFingerprint).Distinct(StringComparer.Ordinal).Count() == 2,
            "the fingerprints differ"
        );
    }

    [Fact]
    public async Task Both_ends_of_a_refused_connection_report_the_reason()
    {
        (string? connecting, string? accepting) = await MeetAsync(
            _certificates.Issue("client", TimeSpan.FromDays(-1)),
            _certificates.Issue("node", TimeSpan.FromDays(9))
        );
        Assert.Contains("'CN=client' expired on", accepting, StringComparison.Ordinal);
        Assert.Contains("'CN=client' expired on", connecting, StringComparison.Ordinal);

        (connecting, accepting) = await MeetAsync(
            _certificates.Issue("client", TimeSpan.FromDays(9)),
            _certificates.Issue("node", TimeSpan.FromDays(-1))
        );
        Assert.Contains("'CN=node' expired on", connecting, StringComparison.Ordinal);
        Assert.Contains("'CN=node' expired on", accepting, StringComparison.Ordinal);
    }

    /// <summary>Returns the error at each end of a TLS handshake.</summary>
    private static async Task<(string? Connecting, string? Accepting)> MeetAsync(TlsSettings client, TlsSettings node)
    {
        var there = new Pipe();
        var back = new Pipe();
        string? connecting = null;
        string? accepting = null;
        var accepts = new DuplexPipe(there.Reader, back.Writer);
        var connects = new DuplexPipe(back.Reader, there.Writer);
        Task accept = Task.Run(async () =>
        {
            await Handshake(node).AcceptAsync(accepts, ReadToEndAsync, TlsPeer.Client, problem => accepting = problem);
            await back.Writer.CompleteAsync();
            await there.Reader.CompleteAsync();
        });
        await Record.ExceptionAsync(() =>
            Handshake(client).ConnectAsync(connects, ReadToEndAsync, isClient: true, problem => connecting = problem)
        );
        await there.Writer.CompleteAsync();
        await accept;
        return (connecting, accepting);
    }

    private static async Task ReadToEndAsync(IDuplexPipe transport)
    {
        while (!(await transport.Input.ReadAsync()).IsCompleted)
        {
            transport.Input.AdvanceTo(default);
        }
    }

    private static TlsHandshake Handshake(TlsSettings tls) =>
        new(new TlsFiles(tls.CertificateFile, tls.KeyFile, tls.AuthorityFile, Assert.Fail));

    private static SecuritySettings Secured(string tokens = "", TlsSettings? tls = null) => new(tokens, "", "", tls, HttpSecurity.Plain);
}
