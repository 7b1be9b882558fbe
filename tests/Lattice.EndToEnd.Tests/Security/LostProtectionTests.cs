using System.Text.Json;
using Lattice.EndToEnd.Tests.Harness;

namespace Lattice.EndToEnd.Tests.Security;

/// <summary>Node 3 loses a file or a setting of <c>[security]</c>. Nothing is served without a token, and the others go on.</summary>
[Full(Part.Security)]
public sealed class LostProtectionTests : IDisposable
{
    private const int Faulty = 3;

    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(90);
    private static readonly string[] Files = ["tokens.json", "operator.token", "cluster.secret", "node.pem", "node.key", "ca.pem"];

    private readonly SecurityFiles _shared = new();
    private readonly TestFolder _own = new();
    private TestCluster _cluster = null!;

    private string Configuration => _cluster.ConfigurationOf(Faulty);

    public void Dispose()
    {
        _cluster.Dispose();
        _own.Dispose();
        _shared.Dispose();
    }

    [Fact]
    public void A_file_is_removed_emptied_or_damaged_while_the_node_runs_and_at_its_start()
    {
        Start(_shared.TokensAndTls);
        (string Name, Action<string> Apply)[] faults =
        [
            ("removed", File.Delete),
            ("emptied", path => File.WriteAllText(path, "")),
            ("damaged", path => File.WriteAllText(path, "something else, which is long enough for a secret")),
        ];

        foreach (string file in Files)
        {
            foreach ((string fault, Action<string> apply) in faults)
            {
                apply(_own.File(file));
                AssertSafe($"{file} {fault} while the node runs");
                _cluster[Faulty].Terminate();
                StartFaulty();
                AssertSafe($"{file} {fault} at the start");

                File.Copy(_shared.PathOf(file), _own.File(file), overwrite: true);
                Repair();
            }
        }
    }

    [Fact]
    public void A_setting_is_removed_emptied_or_damaged()
    {
        Start(_shared.TokensAndTls);
        string intact = File.ReadAllText(Configuration);
        string[] settings = ["tokens_file", "cluster_secret_file", "tls_certificate", "tls_key", "tls_ca", "http"];
        (string Name, Func<string, string?> Apply)[] faults =
        [
            .. settings.Select(key => Replace($"{key} removed", key, line: null)),
            .. settings.Select(key => Replace($"{key} emptied", key, $"{key} = \"\"")),
            .. settings.Select(key => Replace($"{key} damaged", key, $"{key} = \"/nowhere\"")),
            ("all of TLS removed", line =>
                line.StartsWith("tls_", StringComparison.Ordinal) || line.StartsWith("http", StringComparison.Ordinal) ? null : line
            ),
            ("client certificates optional", line => line == "[security]" ? $"{line}\nclient_certificates = \"optional\"" : line),
        ];
        _cluster[Faulty].Terminate();

        foreach ((string fault, Func<string, string?> apply) in faults)
        {
            File.WriteAllLines(Configuration, intact.Split('\n').Select(apply).OfType<string>());
            StartFaulty();
            AssertSafe(fault);
            _cluster[Faulty].Terminate();
        }

        File.WriteAllText(Configuration, intact);
        Repair();

        static (string, Func<string, string?>) Replace(string name, string key, string? line) =>
            (name, present => present.StartsWith($"{key} =", StringComparison.Ordinal) ? line : present);
    }

    [Fact]
    public void Tokens_outlast_the_loss_of_the_setting_and_the_data_and_end_only_by_a_downgrade()
    {
        Start(_shared.Tokens);
        AssertStopsWithoutTokensAndData();

        foreach (int node in new[] { Faulty, 2, 1 })
        {
            _cluster[node].Terminate();
            _cluster.Set(node, "tokens_file", "# tokens_file");
            _cluster.Set(node, "[security]", "[security]\nallow_downgrade = true");
            _cluster.Start(node);
            string status = _cluster.WaitUntilHealthy(Timeout).Output;
            Assert.Equal(
                node != 1,
                status.Contains($"Node {node} is less strict than others: it lacks tokens_file", StringComparison.Ordinal)
            );
        }

        Eventually.Holds(_cluster.Logs, _ => HasLogged("the cluster requires no setting"), Timeout);
        _cluster.Run("put", "after", "the record").AssertSucceeded();
        _cluster[Faulty].Terminate();
        _cluster.Set(Faulty, "allow_downgrade = true", "");
        Repair();
        Assert.Equal("secret", _cluster.Run("get", "card", "--endpoints", _cluster.GatewayOf(Faulty)).Output.Trim());
    }

    [Fact]
    public void With_a_membership_database_an_emptied_node_without_tokens_stops_before_it_gets_records()
    {
        Start($"{_shared.Tokens}\n[membership]\nprovider = \"sqlite\"\n");

        AssertStopsWithoutTokensAndData();
    }

    /// <summary>Starts a cluster whose third node has copies of the files.</summary>
    private void Start(string security)
    {
        _cluster = new TestCluster(extra: security);
        _shared.CreateOperatorToken(_cluster);
        Array.ForEach(Files, file => File.Copy(_shared.PathOf(file), _own.File(file)));
        _cluster.Set(Faulty, _shared.PathOf(""), _own.Path);
        _cluster.StartAll();
        _cluster.WaitUntilHealthy(Timeout);
        Eventually.Holds(_cluster.Logs, _ => HasLogged("the cluster requires tokens_file"), Timeout);
        _cluster.Run("put", "card", "secret").AssertSucceeded();
    }

    private void AssertStopsWithoutTokensAndData()
    {
        _cluster[Faulty].Terminate();
        _cluster.Set(Faulty, "tokens_file", "# tokens_file");
        Directory.Delete(_cluster.DataOf(Faulty), recursive: true);

        Assert.True(_cluster.Start(Faulty).WaitForExit(Timeout));

        Assert.Contains("The cluster requires tokens_file", _cluster[Faulty].Output, StringComparison.Ordinal);
        Assert.DoesNotContain(Directory.GetFiles(_cluster.DataOf(Faulty), "*.wal", SearchOption.AllDirectories), log =>
            File.ReadAllBytes(log).AsSpan().IndexOf("cluster/layout"u8) >= 0
        );
    }

    private bool HasLogged(string text) => _cluster.Nodes.Any(node => _cluster[node].Output.Contains(text, StringComparison.Ordinal));

    /// <summary>Waits until the node has ended or listens.</summary>
    private void StartFaulty()
    {
        NodeProcess node = _cluster.Start(Faulty);
        Eventually.Holds(() => node.Output, _ => !node.IsRunning || Listens(), Timeout);

        bool Listens()
        {
            using var probe = new System.Net.Sockets.TcpClient();
            return Record.Exception(() => probe.Connect(System.Net.IPEndPoint.Parse(_cluster.GatewayOf(Faulty)))) is null;
        }
    }

    private void Repair()
    {
        _cluster[Faulty].Terminate();
        _cluster.Start(Faulty);
        Eventually.Holds(Status, status => !NamesFaultyNode(status), Timeout);
    }

    private void AssertSafe(string fault)
    {
        Eventually.Holds(Status, NamesFaultyNode, Timeout, () => $"The status does not name the node with {fault}.");
        _cluster
            .Run("put", "others", fault, "--endpoints", _cluster.GatewayOf(1), "--config", _cluster.ConfigurationOf(1))
            .AssertSucceeded();
        if (_cluster.IsRunning(Faulty))
        {
            ProcessResult anonymous = ProcessResult.OfTool(
                "env",
                $"LATTICE_TLS_CA={_shared.PathOf("ca.pem")}",
                $"LATTICE_TLS_CERT={_shared.PathOf("client.pem")}",
                $"LATTICE_TLS_KEY={_shared.PathOf("client.key")}",
                LatticeBinary.Path,
                "get",
                "card",
                "--endpoints",
                _cluster.GatewayOf(Faulty)
            );
            Assert.True(anonymous.Errors.Contains("the call has no token", StringComparison.Ordinal), $"{fault}: {anonymous}");
        }
    }

    private string Status() => _cluster.Status("--json", "--config", _cluster.ConfigurationOf(1)).Output;

    private static bool NamesFaultyNode(string json)
    {
        using var document = JsonDocument.Parse(json);
        JsonElement status = document.RootElement;
        JsonElement[] nodes = [.. status.GetProperty("nodes").EnumerateArray()];
        string texts = $"{status.GetProperty("problems")} {status.GetProperty("securityWarnings")}";
        return !nodes[Faulty - 1].GetProperty("caughtUp").GetBoolean()
            || texts.Contains($"node {Faulty}", StringComparison.OrdinalIgnoreCase)
            || nodes[Faulty - 1].GetProperty("tokensFingerprint").GetString() != nodes[0].GetProperty("tokensFingerprint").GetString();
    }
}
