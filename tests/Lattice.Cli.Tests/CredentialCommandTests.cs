using System.Security.Cryptography.X509Certificates;
using Lattice.Cli.Certificates;
using Lattice.Embedded.Security;
using Lattice.Node.Admission;
using Lattice.Protocol.Tls;
using Lattice.Silo.Configuration;

namespace Lattice.Cli.Tests;

public sealed class CredentialCommandTests : IDisposable
{
    private readonly TestShell _shell = new();

    private string Setup => _shell.Root.File("setup");

    public void Dispose() => _shell.Dispose();

    [Fact]
    public async Task The_files_of_each_host_make_a_valid_secured_node_also_for_a_later_host()
    {
        await _shell.RunAsync("cert", "init", Setup, "--peer", "1=10.0.0.1:5001", "--peer", "2=10.0.0.1:5002", "--peer", "3=10.0.0.3:5001");
        await _shell.RunAsync("cert", "add-host", Setup, "4=10.0.0.4:5001");
        var paths = new LatticePaths(_shell.Root.Path);
        Directory.CreateDirectory(paths.ConfigurationDirectory);
        HashSet<string> secrets = [];

        foreach (
            (string host, int node, int peers) in new[] { ("10.0.0.1", 1, 3), ("10.0.0.1", 2, 3), ("10.0.0.3", 3, 3), ("10.0.0.4", 4, 4) }
        )
        {
            foreach (string file in Directory.GetFiles(Path.Combine(Setup, "hosts", host)))
            {
                File.Copy(file, Path.Combine(paths.ConfigurationDirectory, Path.GetFileName(file)), overwrite: true);
            }

            SettingsResult read = SettingsFile.Load(paths.ConfigurationOf(node), node, paths);
            SecuritySettings security = read.Settings!.Security;
            Assert.Empty(
                read.Warnings.Concat(SecurityFileCheck.Errors(security)).Concat(SecurityFileCheck.Warnings(security, DateTimeOffset.UtcNow))
            );
            Assert.Equal(peers, read.Settings.Cluster.Peers.Count);
            string token = File.ReadAllText(security.OperatorTokenFile).Trim();
            Assert.Equal(AccessToken.HashOf(token), Assert.Single(new TokenFile(security.TokensFile).Read()).Hash);
            secrets.Add(token + File.ReadAllText(security.ClusterSecretFile));
        }

        Assert.Single(secrets);
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task A_generated_configuration_uses_the_credentials_of_its_host(bool hasFileOfSetup)
    {
        string[] peers = ["--peer", "1=10.0.0.1:5001", "--peer", "2=10.0.0.2:5001"];
        await _shell.RunAsync(["cert", "init", Setup, .. peers]);
        var paths = new LatticePaths(_shell.Root.Path);
        Directory.CreateDirectory(Path.GetDirectoryName(paths.ConfigurationDirectory)!);
        Directory.Move(Path.Combine(Setup, "hosts", "10.0.0.2"), paths.ConfigurationDirectory);
        string file = paths.ConfigurationOf(2);
        string ofSetup = await File.ReadAllTextAsync(file);
        if (!hasFileOfSetup)
        {
            File.Delete(file);
        }

        await _shell.RunAsync(["config", "generate", "2", file, .. hasFileOfSetup ? [] : peers]);

        Assert.Equal(ofSetup, await File.ReadAllTextAsync(file));
    }

    [Fact]
    public async Task No_configuration_is_generated_for_a_reachable_node_without_credentials()
    {
        string file = _shell.Root.File("node1.toml");

        string refusal = await _shell.FailAsync("config", "generate", "1", file, "--peer", "1=10.0.0.1:5001");

        Assert.Contains("lattice cert init lattice-setup --peer 1=10.0.0.1:5001", refusal, StringComparison.Ordinal);
        Assert.False(File.Exists(file));
    }

    [Fact]
    public async Task A_later_host_takes_the_id_of_a_node_only_on_request()
    {
        await _shell.RunAsync("cert", "init", Setup, "--peer", "1=node1:5001");

        await Assert.ThrowsAsync<CommandFailedException>(() => _shell.RunAsync("cert", "add-host", Setup, "1=node2:5001"));
        Assert.False(Directory.Exists(Path.Combine(Setup, "hosts", "node2")));

        await _shell.RunAsync("cert", "add-host", Setup, "1=node2:5001", "--replace");
        Assert.True(Directory.Exists(Path.Combine(Setup, "hosts", "node2")));
    }

    [Fact]
    public async Task A_later_host_gets_the_aliases_of_the_others()
    {
        await _shell.RunAsync("cert", "init", Setup, "--peer", "1=node1:5001", "--alias", "state.example.com");
        await _shell.RunAsync("cert", "add-host", Setup, "2=node2:5001");

        using X509Certificate2 certificate = SetupFolder.ReadCertificate(Path.Combine(Setup, "hosts", "node2"));

        Assert.Equal(["node2", "state.example.com", "localhost", "127.0.0.1"], CertificateHolder.Of(certificate).Addresses);
    }

    [Fact]
    public async Task The_certificate_of_the_chart_names_each_pod_after_a_renewal_too()
    {
        await _shell.RunAsync("cert", "init", Setup, "--chart", "state", "--namespace", "shop", "--alias", "state.example.com");
        await _shell.RunAsync("cert", "renew", Setup);

        using X509Certificate2 certificate = SetupFolder.ReadCertificate(Path.Combine(Setup, "secret"));

        string[] names =
        [
            "state-0.state",
            "state-4.state",
            "state-11.state.shop",
            "state-2.state.shop.svc.cluster.local",
            "state.example.com",
            "127.0.0.1",
        ];
        Assert.All(names, name => Assert.True(certificate.MatchesHostname(name), name));
    }

    [Fact]
    public async Task The_former_authority_is_removed_only_when_no_certificate_needs_it()
    {
        await _shell.RunAsync("cert", "init", Setup, "--peer", "1=node1:5001");
        await _shell.RunAsync("cert", "client", Setup, "shop");
        Assert.Contains("is not that of a node", Read("clients", "shop").OwnProblem(), StringComparison.Ordinal);

        await _shell.RunAsync("cert", "add-authority", Setup);
        await _shell.RunAsync("cert", "renew", Setup, "node1");
        Assert.Contains(
            Path.Combine("clients", "shop"),
            await _shell.FailAsync("cert", "remove-authority", Setup),
            StringComparison.Ordinal
        );
        Assert.Equal(2, Read("hosts", "node1").Authorities.Count);

        await _shell.RunAsync("cert", "renew", Setup, "shop");
        await _shell.RunAsync("cert", "remove-authority", Setup);
        Assert.Single(Read("hosts", "node1").Authorities);
        Assert.Null(Read("hosts", "node1").OwnProblem());
        Assert.Null(Read("clients", "shop").OwnProblem(asNode: false));
    }

    [Fact]
    public async Task A_rejected_set_up_writes_nothing()
    {
        Assert.Contains(
            "would be invalid",
            await _shell.FailAsync("cert", "init", Setup, "--peer", "1=a:5001", "--peer", "1=b:5001"),
            StringComparison.Ordinal
        );
        Assert.Empty(Directory.GetFileSystemEntries(_shell.Root.Path));

        await _shell.RunAsync("cert", "init", Setup, "--peer", "1=a:5001");
        string key = File.ReadAllText(Path.Combine(Setup, "authority", "ca.key"));
        Assert.Contains("exists", await _shell.FailAsync("cert", "init", Setup, "--peer", "1=a:5001"), StringComparison.Ordinal);
        Assert.Contains("no name of a client", await _shell.FailAsync("cert", "client", Setup, ".."), StringComparison.Ordinal);
        Assert.Equal(key, File.ReadAllText(Path.Combine(Setup, "authority", "ca.key")));
    }

    [Theory]
    [InlineData("--allow write:shop/", "")]
    [InlineData("--role read --allow write:shop/", "")]
    [InlineData("--allow write:shop/*", "needs no wildcard")]
    [InlineData("--allow write:a/,read:b/", "Repeat --allow")]
    [InlineData("--role write --allow write:shop/", "not limited to 'write:shop/'")]
    public async Task Permissions_that_mislead_get_a_warning(string options, string warning)
    {
        (_, string errors) = await _shell.RunAsync([
            "token",
            "create",
            "shop",
            .. options.Split(' '),
            "--tokens-file",
            _shell.Root.File("tokens.json"),
        ]);

        Assert.Equal(warning.Length > 0, errors.Contains("warning", StringComparison.Ordinal));
        Assert.Contains(warning, errors, StringComparison.Ordinal);
    }

    private TlsMaterial Read(string kind, string name)
    {
        string folder = Path.Combine(Setup, kind, name);
        return TlsMaterial.Read(Path.Combine(folder, "tls.crt"), Path.Combine(folder, "tls.key"), Path.Combine(folder, "ca.crt"));
    }
}
