using System.Net;
using System.Text;
using System.Text.Json.Nodes;
using Lattice.Client;
using Lattice.EndToEnd.Tests.Harness;
using Lattice.Grains.Access;

namespace Lattice.EndToEnd.Tests.Security;

/// <summary>Grants and quotas through commands, the page and metrics, on a node whose clients need no certificate.</summary>
[Full(Part.Security)]
public sealed class GrantCommandTests(GrantCommandTests.SharedNode node) : IClassFixture<GrantCommandTests.SharedNode>
{
    private const int NotPermitted = 77;

    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(60);

    private TestCluster Cluster => node.Cluster;

    [Fact]
    public void A_token_that_cannot_see_indexes_and_erasures_writes_no_state()
    {
        const string Key = "app/state/profile/customer/ada";
        string[] narrow = ["--token-file", Create("narrow", "--allow", "write:app/state/")];
        string[] import = [.. narrow, "import", node.Files.PathOf("states.csv")];
        File.WriteAllText(import[^1], $"key,value\n{Key},1\n");

        Assert.Contains("has to read 'app/layout'", Cluster.Run([.. narrow, "put", Key, "1"]).Errors, StringComparison.Ordinal);
        Assert.Contains("has to read 'app/{erasures}/'", Cluster.Run(import).Errors, StringComparison.Ordinal);

        Assert.Equal(1, Cluster.Run("get", Key).ExitCode);
        Cluster.Run([.. import, "--allow-erased"]).AssertSucceeded();
    }

    [Fact]
    public void Commands_beyond_a_grant_are_rejected_and_logged_and_the_advice_works()
    {
        string[] shop = ["--token-file", Create("shop", "--allow", "write:shop/")];
        File.WriteAllText(node.Files.PathOf("rows.csv"), "key,value\nbank/imported,1\n");
        string[] commands =
        [
            "get bank/a",
            "put bank/a 1",
            "delete --prefix bank/ --yes",
            "scan",
            "count bank/",
            "watch bank/",
            "lock bank/l -- true",
            "status",
        ];

        Assert.All(commands, command => Assert.Equal(NotPermitted, Cluster.Run([.. shop, .. command.Split(' ')]).ExitCode));
        Assert.Equal(NotPermitted, Cluster.Run([.. shop, "import", node.Files.PathOf("rows.csv")]).ExitCode);
        Assert.Contains(
            "lattice token update shop --allow write:PREFIX",
            Cluster.Run([.. shop, "put", "bank/a", "1"]).Errors,
            StringComparison.Ordinal
        );
        Eventually.Holds(
            () => Cluster[1].Output,
            log => log.Contains("the token 'shop' may not write keys outside its grants", StringComparison.Ordinal),
            Timeout
        );

        Cluster.Run("token", "update", "shop", "--allow", "write:bank/").AssertSucceeded();
        ProcessResult imported = Cluster.Run([.. shop, "import", node.Files.PathOf("rows.csv")]);
        imported.AssertSucceeded();
        Assert.DoesNotContain("this machine's clock", imported.Errors, StringComparison.Ordinal);
        Eventually.Holds(
            () => Cluster.Run("admin", "audit").Output,
            audit => audit.Contains("token update shop", StringComparison.Ordinal),
            Timeout
        );
    }

    [Fact]
    public async Task The_data_tab_shows_only_the_keys_of_the_grants()
    {
        Cluster.Run("put", "hidden/a", "secret-value").AssertSucceeded();
        Cluster.Run("put", "shown/a", "public-value").AssertSucceeded();
        using HttpClient page = Connect(await File.ReadAllTextAsync(Create("viewer", "--allow", "read:shown/")));
        string[] rejected =
        [
            "api/cluster",
            .. from space in (string[])["", "etcd"]
            from query in (string[])["prefix=", $"prefix={Hex("hidden/")}", $"key={Hex("hidden/a")}", $"prefix={Hex("shown")}"]
            select $"api/data?space={space}&{query}",
        ];

        await Assert.AllAsync(rejected, async path => Assert.Equal(HttpStatusCode.Forbidden, (await page.GetAsync(path)).StatusCode));
        string listed = await page.GetStringAsync($"api/data?prefix={Hex("shown/")}&from={Hex("hidden/")}");
        Assert.Contains(Hex("shown/a"), listed, StringComparison.OrdinalIgnoreCase);
        Assert.DoesNotContain(Hex("hidden/a"), listed, StringComparison.OrdinalIgnoreCase);

        const string Layout = """{"format":1,"version":1,"states":[],"indexes":[],"streams":{}}""";
        Assert.All((string[])["hidden", "shown"], service => Cluster.Run("put", $"{service}/layout", Layout).AssertSucceeded());
        string applications = await Eventually.HoldsAsync(
            () => page.GetStringAsync("api/applications"),
            text => text.Contains("\"shown\"", StringComparison.Ordinal),
            Timeout,
            "the application is found"
        );
        Assert.DoesNotContain("\"service\":\"hidden\"", applications, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Usage_is_in_the_command_the_page_and_the_metrics_and_a_full_quota_is_named()
    {
        string[] small = ["--token-file", Create("small", "--allow", "write:small/", "--quota-bytes", "10")];
        Cluster.Run([.. small, "put", "small/a", "12345"]).AssertSucceeded();

        ProcessResult full = Eventually.Holds(() => Cluster.Run([.. small, "put", "small/a", "54321"]), put => put.ExitCode != 0, Timeout);

        Assert.Equal(2, full.ExitCode);
        Assert.Contains("quota of 10 bytes", full.Errors, StringComparison.Ordinal);
        JsonNode own = Assert.Single(JsonNode.Parse(Cluster.Run([.. small, "usage", "--json"]).Output)!["applications"]!.AsArray())!;
        Assert.Equal((1, 12, 1), ((int)own["records"]!, (int)own["bytes"]!, (int)own["rejected"]!));
        using HttpClient page = Connect(await File.ReadAllTextAsync(node.Files.OperatorTokenFile));
        string metrics = await page.GetStringAsync("metrics");
        Assert.All(
            [
                ("records", "gauge", 1),
                ("size_bytes", "gauge", 12),
                ("quota_bytes", "gauge", 10),
                ("requests_total", "counter", (int)own["requests"]!),
                ("rejected_total", "counter", 1),
            ],
            ((string Name, string Kind, int Value) metric) =>
            {
                Assert.Contains($"# TYPE lattice_application_{metric.Name} {metric.Kind}\n", metrics, StringComparison.Ordinal);
                Assert.Matches($$"""\nlattice_application_{{metric.Name}}{[^}]*token="small"[^}]*} {{metric.Value}}\b""", metrics);
            }
        );
        await Eventually.HoldsAsync(
            () => page.GetStringAsync("api/cluster"),
            text => text.Contains("\"small\"", StringComparison.Ordinal),
            Timeout,
            "usage"
        );
    }

    [Fact]
    public async Task A_client_needs_a_token_or_a_certificate_that_stands_for_one()
    {
        string token = await File.ReadAllTextAsync(Create("either", "--allow", "write:either/", "--certificate", "client"));
        var bare = new LatticeTls { AuthorityFile = node.Files.PathOf("ca.pem") };

        await PutAsync(token, bare);
        await PutAsync(null, TlsOf("client"));

        Assert.Equal(AccessRefusal.TokenMissing, await RefusalAsync(null, bare));
        Assert.Equal(AccessRefusal.TokenMissing, await RefusalAsync(null, TlsOf("node")));
        Assert.Equal(AccessRefusal.TokenUnknown, await RefusalAsync("lattice_wrong", TlsOf("client")));
        await RefusalAsync(token, TlsOf("foreign"));
        Cluster.Run("token", "revoke", "either").AssertSucceeded();
        await RefusalAsync(null, TlsOf("client"));

        LatticeTls TlsOf(string name) =>
            bare with
            {
                CertificateFile = node.Files.PathOf($"{name}.pem"),
                KeyFile = node.Files.PathOf($"{name}.key"),
            };

        async Task<AccessRefusal?> RefusalAsync(string? presented, LatticeTls tls) =>
            (await Assert.ThrowsAsync<LatticeAccessException>(() => PutAsync(presented, tls))).Refusal;

        async Task PutAsync(string? presented, LatticeTls tls)
        {
            LatticeClientOptions options = Cluster.ClientOptions();
            (options.Token, options.Tls) = (presented, tls);
            await using LatticeClient client = await LatticeClient.ConnectAsync(options);
            await client.PutAsync("either/a", "");
        }
    }

    private static string Hex(string key) => Convert.ToHexString(Encoding.UTF8.GetBytes(key));

    /// <summary>Returns a file with the new token.</summary>
    private string Create(string name, params string[] options)
    {
        ProcessResult made = Cluster.Run(["token", "create", name, .. options]);
        made.AssertSucceeded();
        File.WriteAllText(node.Files.PathOf($"{name}.token"), made.Output.Trim());
        return node.Files.PathOf($"{name}.token");
    }

    private HttpClient Connect(string token) =>
        new(
            new HttpClientHandler
            {
                ServerCertificateCustomValidationCallback = HttpClientHandler.DangerousAcceptAnyServerCertificateValidator,
            }
        )
        {
            BaseAddress = new Uri($"https://{Cluster.MetricsOf(1)}/"),
            DefaultRequestHeaders = { Authorization = new("Bearer", token) },
        };

    public sealed class SharedNode : IDisposable
    {
        public SharedNode()
        {
            Cluster = new TestCluster(1, Files.TokensAndTls + "client_certificates = \"optional\"\n");
            Cluster.Set(1, "[metrics]", "[metrics]\nshow_data = true");
            Files.CreateOperatorToken(Cluster);
            Cluster.StartAll();
            Cluster.WaitUntilHealthy();
        }

        internal SecurityFiles Files { get; } = new();

        internal TestCluster Cluster { get; }

        public void Dispose()
        {
            Cluster.Dispose();
            Files.Dispose();
        }
    }
}
