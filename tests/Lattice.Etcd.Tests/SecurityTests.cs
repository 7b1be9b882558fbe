using System.Security.Cryptography.X509Certificates;
using Etcdserverpb;
using Grpc.Core;
using Lattice.Embedded.Security;
using Lattice.Grains.Access;
using Lattice.Silo.Configuration;

namespace Lattice.Etcd.Tests;

[Full(Part.Etcd)]
[Promise]
public sealed class SecurityTests
{
    [Fact]
    public async Task Tokens_are_passwords_and_a_revocation_ends_open_watches()
    {
        using var folder = new TestFolder();
        var tokens = new TokenFile(folder.File("tokens.json"));
        string reader = tokens.Create("reader", LatticeRole.Read, null, DateTimeOffset.UtcNow);
        string writer = tokens.Create("writer", LatticeRole.Write, null, DateTimeOffset.UtcNow);
        string root = tokens.Create("root", LatticeRole.Admin, null, DateTimeOffset.UtcNow);
        await using EtcdCluster cluster = await EtcdCluster.StartAsync(1, s =>
            s with
            {
                Security = s.Security with { TokensFile = tokens.Path },
            }
        );
        (string Command, bool Succeeds, string Output)[] steps =
        [
            ("get k", false, "user name is empty"),
            ("--user reader:wrong get k", false, "authentication failed"),
            ($"--user reader:{reader} put k v", false, "permission denied"),
            ($"--user writer:{writer} put k v", true, "OK"),
            ($"--user reader:{reader} get k", true, "k\nv"),
            ($"--user writer:{writer} snapshot save {folder.File("db")}", false, "permission denied"),
            ($"--user root:{root} user list", true, "reader\nroot\nwriter"),
            ($"--user root:{root} user get writer", true, "Roles: write"),
            ($"--user reader:{reader} role get read", true, "KV Read"),
            ($"--user root:{root} auth disable", false, "tokens_file"),
        ];
        foreach ((string command, bool succeeds, string output) in steps)
        {
            Assert.Contains(output, await Tool.EtcdctlAsync(cluster[1].Url, command, succeeds), StringComparison.Ordinal);
        }

        var options = new Client.LatticeClientOptions
        {
            ClusterName = "test",
            Token = reader,
            RequestTimeout = Deadline,
        };
        options.Gateways.Add(cluster.Nodes.Settings(1).Self.Gateway);
        await using Client.LatticeClient client = await Client.LatticeClient.ConnectAsync(options);
        Assert.NotNull(await client.Etcd.GetAsync("k"));
        await Assert.ThrowsAsync<Client.LatticeAccessException>(() => client.Etcd.DeleteAsync("k"));

        Metadata headers = [new("token", reader)];
        var put = new TxnRequest { Failure = { new RequestOp { RequestPut = new PutRequest { Key = Bytes("k") } } } };
        var nested = new TxnRequest { Success = { new RequestOp { RequestTxn = put } } };
        Assert.Equal("etcdserver: permission denied", await ErrorOfAsync(async () => await cluster[1].Kv.TxnAsync(nested, headers)));
        using var watch = await cluster[1].WatchAsync(new WatchCreateRequest { Key = Bytes("k") }, headers);
        tokens.Revoke("reader", DateTimeOffset.UtcNow);
        Assert.Equal("etcdserver: invalid auth token", await ErrorOfAsync(watch.ResponseStream.NextAsync));
    }

    [Fact]
    public async Task With_TLS_both_protocols_need_a_certificate()
    {
        using var certificates = new TestCertificates();
        TlsSettings tls = certificates.Issue("node", TimeSpan.FromDays(100));
        await using EtcdCluster cluster = await EtcdCluster.StartAsync(1, s => s with { Security = s.Security with { Tls = tls } });
        string url = cluster[1].Url.Replace("http", "https", StringComparison.Ordinal);
        using X509Certificate2 authority = X509CertificateLoader.LoadCertificateFromFile(tls.AuthorityFile);
        using var own = X509Certificate2.CreateFromPemFile(tls.CertificateFile, tls.KeyFile);

        Assert.Equal(
            "OK",
            await Tool.EtcdctlAsync(url, $"--cacert {tls.AuthorityFile} --cert {tls.CertificateFile} --key {tls.KeyFile} put k v")
        );
        Assert.Equal("""{"health":"true"}""", await HealthAsync([own]));
        await Assert.ThrowsAsync<HttpRequestException>(() => HealthAsync([]));
        await Assert.ThrowsAsync<RpcException>(() => cluster[1].GetAsync("k"));

        async Task<string> HealthAsync(X509CertificateCollection presented)
        {
            var trust = new X509ChainPolicy
            {
                TrustMode = X509ChainTrustMode.CustomRootTrust,
                CustomTrustStore = { authority },
                RevocationMode = X509RevocationMode.NoCheck,
            };
            using var http = new HttpClient(
                new SocketsHttpHandler
                {
                    SslOptions = new() { ClientCertificates = presented, CertificateChainPolicy = trust },
                }
            );
            return await http.GetStringAsync(new Uri($"{url}/health"));
        }
    }
}
