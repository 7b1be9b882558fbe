using System.Diagnostics;
using Lattice.Client;
using Lattice.EndToEnd.Tests.Harness;

namespace Lattice.EndToEnd.Tests.Http;

/// <summary>Three processes with the HTTP API, and the examples of its page with their addresses.</summary>
internal sealed class HttpNodes : IDisposable
{
    public static readonly TimeSpan Deadline = TimeSpan.FromSeconds(120);

    // .ci/run installs Node.js and the packages there.
    private static readonly string NodeJs = Path.Combine(Repository.Root, "artifacts/node");

    private readonly Dictionary<int, string> _addresses;

    /// <param name="extra">Further tables for the configuration of each node.</param>
    public HttpNodes(string extra = "")
    {
        Cluster = new TestCluster(extra: extra);
        _addresses = Cluster.Nodes.ToDictionary(node => node, _ => $"127.0.0.1:{Ports.Free()}");
        foreach ((int node, string address) in _addresses)
        {
            File.AppendAllText(Cluster.ConfigurationOf(node), $"[http]\naddress = \"{address}\"\n");
        }

        Directory.CreateSymbolicLink(Path.Combine(Cluster.Root, "node_modules"), Path.Combine(NodeJs, "node_modules"));
        Cluster.StartAll();
        Cluster.WaitUntilHealthy();
        Cluster.Nodes.ToList().ForEach(Cluster.WaitUntilListening);
    }

    public TestCluster Cluster { get; }

    public string UrlOf(int node) => $"http://{_addresses[node]}";

    public Task<LatticeClient> ConnectAsync() => LatticeClient.ConnectAsync(Cluster.ClientOptions());

    /// <summary>Returns a code block of a page, with the addresses of these nodes. The first address is that of the given node.</summary>
    public string Example(string heading, int block = 0, int firstNode = 1, string page = "docs/http.md") =>
        Enumerable
            .Range(0, _addresses.Count)
            .Aggregate(MarkdownPage.CodeBelow(page, heading)[block], (code, i) =>
                code.Replace($"127.0.0.1:{8101 + i}", _addresses[((firstNode - 1 + i) % _addresses.Count) + 1], StringComparison.Ordinal)
            );

    public ProcessStartInfo Start(string program, params string[] arguments)
    {
        var start = new ProcessStartInfo("env", [program, .. arguments]) { WorkingDirectory = Cluster.Root };
        start.Environment["PATH"] = $"{NodeJs}/bin:/usr/bin:/bin:/usr/sbin";
        return start;
    }

    /// <summary>Runs a program that has to succeed, and returns its output.</summary>
    public string Run(string program, params string[] arguments)
    {
        ProcessResult result = ProcessResult.Of(Start(program, arguments), []);
        result.AssertSucceeded();
        return result.Output;
    }

    /// <summary>Runs a script, in which an error status fails curl.</summary>
    public string RunShell(string script) =>
        Run("bash", "-euo", "pipefail", "-c", $"curl() {{ command curl -sS --fail-with-body \"$@\"; }}\n{script}");

    public void Dispose() => Cluster.Dispose();
}
