using Lattice.Client;
using Lattice.Embedded.Security;
using Lattice.Grains.Access;
using Lattice.Node.Admission;
using Lattice.Silo.Configuration;
using Microsoft.Extensions.Logging;

namespace Lattice.Cluster.Tests.Security;

/// <summary>A node with tokens and TLS rejects clients over real connections.</summary>
public sealed class RejectionTests : IDisposable
{
    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(60);
    private static readonly TimeSpan Validity = TimeSpan.FromDays(90);

    private readonly TestFolder _folder = new();
    private readonly TestCertificates _certificates = new();
    private readonly TestCertificates _otherAuthority = new();

    public void Dispose()
    {
        _otherAuthority.Dispose();
        _certificates.Dispose();
        _folder.Dispose();
    }

    [Fact]
    public async Task A_node_rejects_a_missing_token_an_unknown_one_a_too_low_role_and_an_unknown_certificate()
    {
        var tokens = new TokenFile(_folder.File("tokens.json"));
        string writer = tokens.Create("writer", LatticeRole.Write, expires: null, DateTimeOffset.UtcNow);
        string reader = tokens.Create("reader", LatticeRole.Read, expires: null, DateTimeOffset.UtcNow);
        TlsSettings known = _certificates.Issue("client", Validity);
        TlsSettings unknown = _otherAuthority.Issue("stranger", Validity) with { AuthorityFile = known.AuthorityFile };
        await using var cluster = new InProcessCluster(nodes: 1);
        var security = new SecuritySettings(tokens.Path, "", "", _certificates.Issue("node", Validity), HttpSecurity.Plain);
        await using InProcessNode node = await InProcessNode.StartAsync(cluster.Settings(1) with { Security = security });

        await using (LatticeClient client = await ConnectAsync(writer, known))
        {
            await client.PutAsync("key", "value");
        }

        Assert.Equal(AccessRefusal.TokenMissing, await RefusalAsync(token: null, known));
        Assert.Equal(AccessRefusal.TokenUnknown, await RefusalAsync(AccessToken.Create(), known));
        Assert.Equal(AccessRefusal.RoleTooLow, await RefusalAsync(reader, known));
        Assert.Null(await RefusalAsync(writer, unknown));
        await using (LatticeClient client = await ConnectAsync(reader, known))
        {
            Assert.Equal("value", (await client.GetAsync("key"))!.Text);
        }

        async Task<AccessRefusal?> RefusalAsync(string? token, TlsSettings certificate)
        {
            LatticeAccessException refused = await Assert.ThrowsAsync<LatticeAccessException>(async () =>
            {
                await using LatticeClient client = await ConnectAsync(token, certificate);
                await client.PutAsync("key", "another");
            });
            return refused.Refusal;
        }

        Task<LatticeClient> ConnectAsync(string? token, TlsSettings certificate)
        {
            var options = new LatticeClientOptions
            {
                ClusterName = "test",
                RequestTimeout = Timeout,
                Token = token,
                Tls = new LatticeTls(certificate.CertificateFile, certificate.KeyFile, certificate.AuthorityFile),
            };
            options.Gateways.Add(cluster.Settings(1).Self.Gateway);
            return LatticeClient.ConnectAsync(options);
        }
    }

    [Fact]
    public async Task A_client_learns_that_its_certificate_is_rejected_without_the_slow_start_of_an_Orleans_client()
    {
        TlsSettings own = _certificates.Issue("node", Validity);
        TlsSettings unknown = _otherAuthority.Issue("stranger", Validity);
        await using var cluster = new InProcessCluster(nodes: 1);
        var security = new SecuritySettings("", "", "", own, HttpSecurity.Plain);
        await using InProcessNode node = await InProcessNode.StartAsync(cluster.Settings(1) with { Security = security });
        using var log = new RecordedLog();
        using var loggers = new LoggerFactory([log]);
        var options = new LatticeClientOptions
        {
            Gateways = { cluster.Settings(1).Self.Gateway },
            RequestTimeout = Timeout,
            Tls = new LatticeTls(unknown.CertificateFile, unknown.KeyFile, own.AuthorityFile),
            LoggerFactory = loggers,
        };

        LatticeAccessException refused = await Assert.ThrowsAsync<LatticeAccessException>(() => LatticeClient.ConnectAsync(options));

        Assert.Contains("'CN=stranger' is not signed by the authority", refused.Message, StringComparison.Ordinal);
        Assert.DoesNotContain(log.Entries, entry => entry.StartsWith("Orleans", StringComparison.Ordinal));
    }
}
