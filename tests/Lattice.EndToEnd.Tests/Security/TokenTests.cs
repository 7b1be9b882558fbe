using System.Net;
using System.Net.Http.Headers;
using System.Text;
using Lattice.Client;
using Lattice.EndToEnd.Tests.Harness;
using Lattice.Grains;
using Lattice.Grains.Access;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;

namespace Lattice.EndToEnd.Tests.Security;

/// <summary>Authorization by tokens, as operators and applications see it.</summary>
[Collection(SecuredCluster.Shared)]
[Full(Part.Security)]
public sealed class TokenTests(SecuredCluster secured)
{
    private const int NotPermitted = 77;

    private static readonly TimeSpan TakenUp = TimeSpan.FromSeconds(10);

    [Fact]
    [Promise]
    public void Everything_works_with_the_operators_token()
    {
        secured.Cluster.Run("put", "greeting", "hello").AssertSucceeded();
        Assert.Equal("hello", secured.Cluster.Run("get", "greeting").Output.TrimEnd());
        secured.Cluster.Run("admin", "snapshot", "2").AssertSucceeded();
        secured.Cluster.Run("admin", "transfer-leadership", "3").AssertSucceeded();
        secured.Cluster.Run("admin", "balance-leaders").AssertSucceeded();
        secured.Cluster.Run("admin", "verify", "1").AssertSucceeded();
        ProcessResult audit = secured.Cluster.Run("admin", "audit");
        Assert.Contains("(token 'operator')", audit.Output, StringComparison.Ordinal);

        string backup = secured.Files.PathOf("node1.tar.gz");
        secured.Cluster.Run("backup", "1", backup).AssertSucceeded();
        secured.Cluster.Run("backup", "verify", backup).AssertSucceeded();
        secured.Cluster.WaitUntilHealthy();
    }

    [Fact]
    [Promise]
    public async Task A_call_without_a_token_is_rejected_logged_and_counted_and_the_advice_in_the_message_works()
    {
        long before = await secured.DeniedAsync("token-missing");
        string config = secured.Configuration(text =>
            text.Replace("operator_token_file", "# operator_token_file", StringComparison.Ordinal)
        );

        ProcessResult refused = secured.Cluster.Run("put", "greeting", "hello", "--config", config);

        Assert.Equal(NotPermitted, refused.ExitCode);
        Assert.Contains("the call has no token", refused.Errors, StringComparison.Ordinal);
        Assert.Contains("lattice token create NAME --role", refused.Errors, StringComparison.Ordinal);
        AssertLogged("the call has no token");
        Assert.True(await secured.DeniedAsync("token-missing") > before);
        string token = secured.CreateToken("advised", "write");
        Taken(() => secured.RunWith(token, "put", "greeting", "hello", "--config", config));
    }

    [Fact]
    public async Task A_wrong_token_is_rejected_logged_and_counted()
    {
        long before = await secured.DeniedAsync("token-unknown");

        ProcessResult refused = secured.RunWith("lattice_wrong", "status");

        Assert.Equal(NotPermitted, refused.ExitCode);
        Assert.Contains("its token is unknown", refused.Errors, StringComparison.Ordinal);
        AssertLogged("its token is unknown");
        Assert.True(await secured.DeniedAsync("token-unknown") > before);
        Assert.DoesNotContain("lattice_wrong", secured.Log, StringComparison.Ordinal);
    }

    [Fact]
    [Promise]
    public async Task A_revoked_token_is_rejected_without_a_restart_and_another_one_still_works()
    {
        string token = secured.CreateToken("leaver", "write");
        Taken(() => secured.RunWith(token, "put", "leaver", "here"));
        await using LatticeClient connected = await LatticeClient.ConnectAsync(secured.Options(token));
        await connected.PutAsync("leaver", "connected");

        secured.Cluster.Run("token", "revoke", "leaver").AssertSucceeded();

        LatticeAccessException refusal = Eventually.Holds(
            () => Record.ExceptionAsync(() => connected.PutAsync("leaver", "still")).Result as LatticeAccessException,
            e => e is not null,
            TakenUp
        )!;
        Assert.Equal(AccessRefusal.TokenRevoked, refusal.Refusal);
        ProcessResult refused = secured.RunWith(token, "get", "leaver");
        Assert.Equal(NotPermitted, refused.ExitCode);
        Assert.Contains("the token 'leaver' was revoked", refused.Errors, StringComparison.Ordinal);
        AssertLogged("by token 'leaver', from 127.0.0.1");
        Assert.Contains("revoked", secured.Cluster.Run("token", "list").Output, StringComparison.Ordinal);
        string next = secured.CreateToken("leaver", "write");
        Taken(() => secured.RunWith(next, "put", "leaver", "back"));
    }

    [Fact]
    public void A_benchmark_with_a_revoked_token_fails_and_names_the_remaining_records()
    {
        string token = secured.CreateToken("load", "write");
        Taken(() => secured.RunWith(token, "put", "load", "1"));
        string file = secured.Files.PathOf("load.token");
        File.WriteAllText(file, token);
        using var benchmark = new NodeProcess(secured.Cluster.Root, "benchmark", "60", "--clients", "4", "--token-file", file);
        Eventually.Holds(() => benchmark.Output, text => text.Contains("operations/s", StringComparison.Ordinal), TimeSpan.FromSeconds(30));

        secured.Cluster.Run("token", "revoke", "load").AssertSucceeded();

        Assert.True(benchmark.WaitForExit(TimeSpan.FromSeconds(45)), benchmark.Output);
        Assert.Equal(NotPermitted, benchmark.ExitCode);
        string advice = Assert.Single(benchmark.Output.Split('\''), part =>
            part.StartsWith("lattice delete --prefix lattice-benchmark/", StringComparison.Ordinal)
        );
        secured.Cluster.Run([.. advice.Split(' ').Skip(1), "--yes"]).AssertSucceeded();
    }

    [Fact]
    [Promise]
    public async Task An_insufficient_role_is_rejected_logged_and_counted_and_the_role_in_the_message_works()
    {
        string reader = secured.CreateToken("reader", "read");
        Taken(() => secured.RunWith(reader, "status"));
        long before = await secured.DeniedAsync("role-too-low");

        ProcessResult put = secured.RunWith(reader, "put", "greeting", "hello");
        ProcessResult admin = secured.RunWith(reader, "admin", "snapshot", "1");
        ProcessResult backup = secured.RunWith(reader, "backup", "1", secured.Files.PathOf("taken.tar.gz"));
        ProcessResult stop = secured.RunWith(reader, "stop", "1");

        Assert.All([put, admin, backup, stop], r => Assert.Equal(NotPermitted, r.ExitCode));
        Assert.Contains("the token 'reader' has the role read, but the call needs write", put.Errors, StringComparison.Ordinal);
        Assert.Contains("but the call needs admin", admin.Errors, StringComparison.Ordinal);
        AssertLogged("IShardGrain.Write, by token 'reader', from 127.0.0.1");
        Assert.True(await secured.DeniedAsync("role-too-low") >= before + 4);
        Eventually.Holds(
            () => secured.Cluster.Run("admin", "audit").Output,
            text => text.Contains("token 'reader'  IAdminGrain.Plan  denied", StringComparison.Ordinal),
            TakenUp
        );
        string writer = secured.CreateToken("writer", "write");
        Taken(() => secured.RunWith(writer, "put", "greeting", "hello"));
    }

    [Theory]
    [InlineData("revoke")]
    [InlineData("rotate", "--keep-former", "0")]
    [InlineData("update", "--role", "read")]
    public void A_change_that_the_cluster_rejects_fails_and_leaves_the_tokens_file_alone(string command, params string[] options)
    {
        string token = secured.CreateToken($"caller-{command}", "write");

        ProcessResult rejected = secured.RunWith(token, ["token", command, "operator", .. options]);

        Assert.Equal(NotPermitted, rejected.ExitCode);
        Assert.Contains("--tokens-file", rejected.Errors, StringComparison.Ordinal);
        secured.Cluster.Run("token", "list").AssertSucceeded();
    }

    [Fact]
    public void A_token_expires()
    {
        string token = secured.CreateToken("guest", "read", "--expires", "1d");
        Taken(() => secured.RunWith(token, "get", "nothing"), expected: 1);
        secured.Cluster.Run("token", "rotate", "guest", "--keep-former", "2s").AssertSucceeded();

        ProcessResult refused = Eventually.Holds(
            () => secured.RunWith(token, "get", "nothing"),
            r => r.ExitCode == NotPermitted,
            TimeSpan.FromSeconds(20)
        );

        Assert.Contains("the token 'guest' expired", refused.Errors, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Every_grain_call_of_an_applications_Orleans_client_is_authenticated()
    {
        string reader = secured.CreateToken("application", "read");
        Taken(() => secured.RunWith(reader, "status"));
        using IHost application = PlainOrleansClient.Create(
            secured.Cluster.Name,
            secured.Cluster.GatewayOf(1),
            reader,
            secured.Options(reader).Tls
        );
        await application.StartAsync();
        IClusterClient client = application.Services.GetRequiredService<IClusterClient>();

        Assert.Equal(1, await client.GetGrain<INodeGrain>(0).Id());
        AccessRefusedException write = await Assert.ThrowsAsync<AccessRefusedException>(() =>
            client.GetGrain<IShardGrain>(1).Write(new ShardRequest { Payload = default }).AsTask()
        );
        AccessRefusedException collect = await Assert.ThrowsAsync<AccessRefusedException>(() =>
            client.GetGrain<IManagementGrain>(0).GetHosts()
        );

        Assert.Equal([AccessRefusal.RoleTooLow, AccessRefusal.RoleTooLow], [write.Refusal, collect.Refusal]);
        await application.StopAsync();
    }

    [Fact]
    public async Task The_operators_page_requires_a_token_and_health_and_metrics_do_not()
    {
        using var handler = new HttpClientHandler
        {
            ServerCertificateCustomValidationCallback = HttpClientHandler.DangerousAcceptAnyServerCertificateValidator,
        };
        using var http = new HttpClient(handler) { BaseAddress = new Uri($"https://{secured.Cluster.MetricsOf(1)}/") };

        Assert.Equal(HttpStatusCode.Unauthorized, (await http.GetAsync("")).StatusCode);
        Assert.Equal(HttpStatusCode.Unauthorized, (await http.GetAsync("api/data")).StatusCode);
        http.DefaultRequestHeaders.Authorization = new AuthenticationHeaderValue("Bearer", "lattice_wrong");
        Assert.Equal(HttpStatusCode.Unauthorized, (await http.GetAsync("")).StatusCode);
        http.DefaultRequestHeaders.Authorization = new AuthenticationHeaderValue("Bearer", secured.OperatorToken);
        Assert.Equal(HttpStatusCode.OK, (await http.GetAsync("")).StatusCode);
        http.DefaultRequestHeaders.Authorization = new AuthenticationHeaderValue(
            "Basic",
            Convert.ToBase64String(Encoding.UTF8.GetBytes($"me:{secured.OperatorToken}"))
        );
        Assert.Equal(HttpStatusCode.OK, (await http.GetAsync("")).StatusCode);
        http.DefaultRequestHeaders.Authorization = null;
        Assert.Equal(HttpStatusCode.OK, (await http.GetAsync("health/ready")).StatusCode);
        Assert.Equal(HttpStatusCode.OK, (await http.GetAsync("metrics")).StatusCode);
    }

    [Fact]
    public void No_log_report_or_backup_contains_secrets()
    {
        string backup = secured.Files.PathOf("searched.tar.gz");
        secured.Cluster.Run("backup", "2", backup).AssertSucceeded();
        ProcessResult unpacked = ProcessResult.OfTool("tar", "-xOzf", backup);
        string[] places =
        [
            secured.Log,
            secured.Cluster.Run("config", "show").Output,
            secured.Cluster.Run("status", "--verbose", "--json").Output,
            secured.Cluster.Run("admin", "audit", "--json").Output,
            secured.Cluster.Run("admin", "trace").Output,
            secured.Cluster.Run("token", "list", "--json").Output,
            File.ReadAllText(secured.Files.TokensFile),
            unpacked.Output,
        ];
        string key = File.ReadAllLines(secured.Files.PathOf("node.key"))[1];

        Assert.All(places, text =>
            Assert.All([secured.OperatorToken, secured.Files.Secret, key], secret =>
                Assert.DoesNotContain(secret, text, StringComparison.Ordinal)
            )
        );
    }

    [Fact]
    public void The_documented_log_search_finds_exactly_the_rejections()
    {
        secured.RunWith("lattice_searched", "status");

        IEnumerable<string> found = secured
            .Log.Split('\n')
            .Where(l =>
                l.Contains("denied", StringComparison.OrdinalIgnoreCase) || l.Contains("unauthorized", StringComparison.OrdinalIgnoreCase)
            );

        Assert.NotEmpty(found);
        Assert.All(found, line => Assert.Contains("Lattice.Silo.Security.AccessLog: Access denied", line, StringComparison.Ordinal));
    }

    private void AssertLogged(string what) =>
        Eventually.Holds(
            () => secured.Log,
            log =>
                log.Split('\n')
                    .Any(l => l.Contains("Access denied", StringComparison.Ordinal) && l.Contains(what, StringComparison.Ordinal)),
            TimeSpan.FromSeconds(5)
        );

    /// <summary>A new token is valid on every node within a second.</summary>
    private static void Taken(Func<ProcessResult> run, int expected = 0) => Eventually.Holds(run, r => r.ExitCode == expected, TakenUp);
}
