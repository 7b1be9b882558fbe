using System.Diagnostics;
using System.Globalization;
using System.Text.RegularExpressions;
using Lattice.EndToEnd.Tests.Harness;

namespace Lattice.EndToEnd.Tests.Manual;

/// <summary>
/// The secured setup of <c>docs/operations/security.md</c>: runs the commands of the page on three hosts prepared by
/// <c>deploy/install.sh</c>.
/// </summary>
[Full(Part.Procedures)]
public sealed partial class SecuredSetupTests : IDisposable
{
    private const string Page = "docs/operations/security.md";
    private const string InAuthority = "cd /root/lattice-authority\n";
    private static readonly int[] Nodes = [1, 2, 3];

    private readonly NamespacedMachine _machine;
    private readonly ServiceManager _services;

    public SecuredSetupTests()
    {
        _machine = new NamespacedMachine();
        _machine.SeparateHosts();
        _services = new ServiceManager(_machine);
        ProcessResult.OfTool("cp", "-r", Path.Combine(Repository.Root, "deploy"), _machine.PathOf("/var/operator")).AssertSucceeded();
        foreach (int node in Nodes)
        {
            AsRoot(node, "deploy/install.sh --binary /usr/local/bin/lattice");
            AsRoot(
                node,
                $"lattice config generate {node} /etc/lattice/node{node}.toml "
                    + $"--peer 1=10.0.1.11:5001 --peer 2=10.0.1.12:5001 --peer 3=10.0.1.13:5001"
            );
        }
    }

    [Fact]
    public void The_documented_secured_setup_serves_operators_applications_and_monitoring_and_rejects_others()
    {
        if (MarkdownPage.CodeBelow(Page, "## Set up") is not [var authority, var settings, var tokens, var check])
        {
            throw new InvalidOperationException($"The set-up in {Page} has other steps than this test.");
        }

        AsRoot(1, authority);
        foreach (int node in Nodes)
        {
            AsRoot(node, $"edit /etc/lattice/node{node}.toml {string.Join(' ', Keys(For(node, settings)).Select(k => $"'{k}'"))}");
        }

        AsRoot(1, tokens);
        foreach (int node in Nodes)
        {
            string said = AsRoot(node, For(node, check));
            Assert.Equal($"/etc/lattice/node{node}.toml: valid", said.Trim());
        }

        Parallel.ForEach(Nodes, node => AsRoot(1, $"systemctl start lattice@{node}"));
        Eventually.Holds(
            () => AsOperator(2, "lattice status"),
            r => r.Output.Contains("Healthy", StringComparison.Ordinal),
            TimeSpan.FromSeconds(60),
            Journals
        );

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
            AsRoot(1, InAuthority + block);
        }

        string metrics = AsRoot(1, InAuthority + MarkdownPage.CodeBelow(Page, "### Prometheus, browsers and probes")[0]);
        Assert.Equal(2, metrics.Split('\n').Count(l => l.StartsWith("lattice_errors_divergences", StringComparison.Ordinal)));
        AsRoot(1, "for n in 1 2 3; do curl http://node$n:9101/health/ready; done");
        AssertPrometheusReadsAllNodes();
    }

    public void Dispose()
    {
        _services.Dispose();
        _machine.Dispose();
    }

    /// <summary>Adapts the page's text for node 1 to another node.</summary>
    private static string For(int node, string text) =>
        text.Replace("nodeN", $"node{node}", StringComparison.Ordinal)
            .Replace("node1", $"node{node}", StringComparison.Ordinal)
            .Replace("lattice@1", $"lattice@{node}", StringComparison.Ordinal)
            .Replace("10.0.1.11", $"10.0.1.1{node}", StringComparison.Ordinal);

    /// <summary>The keys of a TOML fragment as <c>section.key=value</c>.</summary>
    private static IEnumerable<string> Keys(string toml)
    {
        string section = "";
        foreach (string line in toml.Split('\n').Select(l => l.Trim()).Where(l => l.Length > 0))
        {
            if (line.StartsWith('['))
            {
                section = line.Trim('[', ']');
            }
            else
            {
                yield return $"{section}.{line.Replace(" = ", "=", StringComparison.Ordinal)}";
            }
        }
    }

    private string AsRoot(int node, string commands)
    {
        ProcessResult result = ProcessResult.Of(_machine.EnterAt(node, "bash", "-ec", commands), []);
        Assert.True(result.ExitCode == 0, $"{commands}: {result}\n{Journals()}");
        return result.Output + result.Errors;
    }

    /// <summary>Runs a command as a member of the group <c>lattice</c>.</summary>
    private ProcessResult AsOperator(int node, string command) =>
        ProcessResult.Of(
            _machine.EnterAt(
                node,
                "setpriv",
                "--reuid",
                "1000",
                "--regid",
                "1000",
                "--groups",
                $"{NamespacedMachine.ServiceUser}",
                "bash",
                "-c",
                command
            ),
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
            "mkdir -p /etc/prometheus; cp /root/lattice-authority/ca.pem /etc/prometheus/lattice-ca.pem; "
                + "cp deploy/prometheus/* /etc/prometheus"
        );
        File.WriteAllText(_machine.PathOf("/etc/prometheus/prometheus.yml"), configuration);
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
            Nodes.Select(n => $"--- lattice@{n}\n{string.Join('\n', _services[n].Journal.TrimEnd().Split('\n').TakeLast(20))}")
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
