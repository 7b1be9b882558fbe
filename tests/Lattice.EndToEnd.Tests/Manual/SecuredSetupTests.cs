using System.Diagnostics;
using System.Globalization;
using System.Text.RegularExpressions;
using Lattice.EndToEnd.Tests.Harness;

namespace Lattice.EndToEnd.Tests.Manual;

/// <summary>
/// The secured setup of <c>docs/getting-started.md</c> and <c>docs/operations/security.md</c>: runs the commands of these pages on three
/// hosts prepared by <c>deploy/install.sh</c>.
/// </summary>
[Full(Part.Procedures)]
public sealed partial class SecuredSetupTests : IDisposable
{
    private const string Page = "docs/operations/security.md";
    private const string Folder = "/root/lattice-setup";
    private static readonly int[] Nodes = [1, 2, 3];
    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(90);

    private readonly SystemdMachine _machine;

    public SecuredSetupTests()
    {
        _machine = new SystemdMachine();
        _machine.SeparateHosts();
    }

    [Fact]
    public void The_documented_secured_setup_serves_operators_applications_and_monitoring_and_rejects_others()
    {
        SetUp();
        foreach (int node in Nodes)
        {
            Assert.Equal(
                $"/etc/lattice/node{node}.toml: valid",
                AsRoot(node, $"lattice config validate /etc/lattice/node{node}.toml").Trim()
            );
        }

        foreach (string line in MarkdownPage.CodeBelow(Page, "## Verify").SelectMany(b => b.Split('\n')))
        {
            int expected = ExitCode().Match(line) is { Success: true } named
                ? int.Parse(named.Groups["code"].Value, CultureInfo.InvariantCulture)
                : 0;
            ProcessResult result = AsOperator(3, line);
            Assert.True(result.ExitCode == expected, $"{line}: {result}");
        }

        string denied = MarkdownPage.CodeBelow(Page, "## Symptom: a client is rejected")[0];
        Assert.Contains(Nodes, node =>
            _machine.Run("bash", "-c", For(node, denied)).Output.Contains("Access denied", StringComparison.Ordinal)
        );

        foreach (string block in MarkdownPage.CodeBelow(Page, "### Applications"))
        {
            AsRoot(1, block);
        }

        string metrics = AsRoot(1, MarkdownPage.CodeBelow(Page, "### Prometheus, browsers and probes")[0]);
        Assert.Equal(2, metrics.Split('\n').Count(l => l.StartsWith("lattice_errors_divergences", StringComparison.Ordinal)));
        AsRoot(1, "for n in 1 2 3; do curl http://node$n:9101/health/ready; done");
        AssertPrometheusReadsAllNodes();
    }

    [Fact]
    public void Tokens_certificates_and_the_authority_are_rotated_under_load_without_an_error()
    {
        // Each write has a new connection, with the files and the token of that moment.
        const string Application = """
            export LATTICE_TLS_CA=ca.crt LATTICE_TLS_CERT=tls.crt LATTICE_TLS_KEY=tls.key
            for ((n = 0; ; n++)); do
                [[ ! -e /var/operator/stop ]] || exit 0
                cd -P /var/operator/shop
                lattice put shop/$n value --endpoints node$((n % 3 + 1)):30001 --token-file ../../shop-token --timeout 30 \
                    >/dev/null 2>>../../writes && echo ok >>../../writes
            done
            """;
        SetUp();
        AsRoot(1, $"lattice cert client {Folder} shop; lattice token create shop --allow write:shop/ >/var/operator/shop-token");
        AsRoot(1, $"cd /var/operator; mkdir shop.0; cp -r {Folder}/clients/shop shop.0/files; ln -s shop.0/files shop; touch writes");
        using Process application = Process.Start(_machine.Enter("bash", "-c", Application))!;

        Rotate("cd /var/operator; lattice token rotate shop --keep-former 1d >rotated; mv rotated shop-token");
        foreach (string heading in (string[])["### The operator's token", "### Certificates", "### The authority"])
        {
            foreach (string step in MarkdownPage.CodeBelow(Page, heading))
            {
                Rotate(step);
            }
        }

        // Connections between nodes outlast a rotation, so only a restart shows that the new files work for them.
        AsRoot(1, "touch /var/operator/stop");
        Assert.True(application.WaitForExit(Timeout));
        AsRoot(1, "systemctl restart lattice@3");
        WaitUntilHealthy();
        Assert.All(Writes(), line => Assert.Equal("ok", line));
        Assert.Equal("1", AsRoot(2, "grep -c BEGIN /etc/lattice/ca.crt").Trim());
    }

    public void Dispose() => _machine.Dispose();

    /// <summary>Adapts the page's text for node 1 to another node.</summary>
    private static string For(int node, string text) =>
        text.Replace("nodeN", $"node{node}", StringComparison.Ordinal)
            .Replace("node1", $"node{node}", StringComparison.Ordinal)
            .Replace("lattice@1", $"lattice@{node}", StringComparison.Ordinal)
            .Replace("10.0.1.11", $"10.0.1.1{node}", StringComparison.Ordinal);

    private void SetUp()
    {
        AsRoot(1, MarkdownPage.CodeBelow("docs/getting-started.md", "## Run three hosts")[1]);
        WaitUntilHealthy();
    }

    private void WaitUntilHealthy() =>
        Eventually.Holds(
            () => AsOperator(2, "lattice status"),
            r => r.Output.Contains("Healthy", StringComparison.Ordinal) && !r.Output.Contains("Security:", StringComparison.Ordinal),
            Timeout,
            Journals
        );

    /// <summary>
    /// Follows one step of a rotation, gives the application its files, and waits until the nodes have theirs and it has written.
    /// </summary>
    private void Rotate(string commands)
    {
        const string HandOver = $"""
            cd /var/operator
            version=$(mktemp -d shop.XXXX)
            cp -r {Folder}/clients/shop $version/files
            ln -s $version/files next
            mv -T next shop
            """;
        AsRoot(1, $"{commands}\n{HandOver}");
        string expected = AsRoot(1, $"for n in 1 2 3; do openssl x509 -noout -serial -in {Folder}/hosts/node$n/tls.crt; done");
        const string Served =
            "for n in 1 2 3; do openssl s_client -connect node$n:9001 </dev/null 2>/dev/null | openssl x509 -noout -serial; done";
        Eventually.Holds(() => AsRoot(1, Served), served => served == expected, Timeout);
        int written = Writes().Length;
        Eventually.Holds(() => Writes().Length, count => count >= written + 6, Timeout, pause: TimeSpan.FromMilliseconds(200));
        WaitUntilHealthy();
    }

    private string[] Writes() => File.ReadAllLines(_machine.PathOf("/var/operator/writes"));

    private string AsRoot(int node, string commands)
    {
        ProcessResult result = ProcessResult.Of(_machine.EnterAt(node, "bash", "-ec", commands), []);
        Assert.True(result.ExitCode == 0, $"{commands}: {result}\n{Journals()}");
        return result.Output + result.Errors;
    }

    /// <summary>Runs a command as a member of the group <c>lattice</c>.</summary>
    private ProcessResult AsOperator(int node, string command) =>
        ProcessResult.Of(
            _machine.EnterAt(node, "setpriv", "--reuid", "1000", "--regid", "1000", "--groups", "lattice", "bash", "-c", command),
            []
        );

    /// <summary>Uses the configuration of <c>deploy/prometheus</c> with its lines for TLS.</summary>
    private void AssertPrometheusReadsAllNodes()
    {
        string configuration = File.ReadAllText(Path.Combine(Repository.Root, "deploy/prometheus/prometheus.yml"))
            .Replace("scrape_interval: 5s", "scrape_interval: 1s", StringComparison.Ordinal);
        configuration = LinesForTls().Replace(configuration, "    ${line}");
        foreach (int node in Nodes)
        {
            configuration = configuration.Replace($"127.0.0.1:900{node}", $"node{node}:9001", StringComparison.Ordinal);
        }

        AsRoot(
            1,
            $"mkdir -p /etc/prometheus; cp {Folder}/authority/ca.crt /etc/prometheus/lattice-ca.pem; "
                + "cp deploy/prometheus/* /etc/prometheus"
        );
        File.WriteAllText(_machine.PathOf("/etc/prometheus/prometheus.yml"), configuration);
        _machine.CopyIn("/usr/bin/prometheus", "/usr/local/bin");
        using Process server = Process.Start(
            _machine.Enter(
                "prometheus",
                "--config.file=/etc/prometheus/prometheus.yml",
                "--storage.tsdb.path=/var/tmp/prometheus",
                "--web.listen-address=127.0.0.1:9090",
                "--log.level=warn"
            )
        )!;
        Eventually.Holds(
            () => _machine.Run("curl", "http://127.0.0.1:9090/api/v1/query?query=sum(up)"),
            r => r.Output.Contains("\"3\"", StringComparison.Ordinal),
            TimeSpan.FromSeconds(30),
            () => _machine.Run("curl", "http://127.0.0.1:9090/api/v1/targets").Output
        );
    }

    private string Journals() =>
        string.Join(
            '\n',
            Nodes.Select(n => $"--- lattice@{n}\n{string.Join('\n', _machine.ServiceOf(n).Journal.TrimEnd().Split('\n').TakeLast(20))}")
        );

    [GeneratedRegex("# exit code (?<code>[0-9]+)", RegexOptions.ExplicitCapture, 1000)]
    private static partial Regex ExitCode();

    [GeneratedRegex(
        "^    # (?<line>scheme: https|tls_config:|  ca_file: .*)$",
        RegexOptions.Multiline | RegexOptions.ExplicitCapture,
        1000
    )]
    private static partial Regex LinesForTls();
}
