using System.Text.Json.Nodes;
using Lattice.EndToEnd.Tests.Harness;

namespace Lattice.EndToEnd.Tests.Etcd;

/// <summary>Running processes with the etcd endpoint.</summary>
internal sealed class EtcdNodes : IDisposable
{
    public static readonly TimeSpan Deadline = TimeSpan.FromSeconds(120);

    private readonly HttpClient _http = new() { Timeout = Deadline };

    public EtcdNodes(int nodes = 3, int replicas = 0, string extra = "", Action<TestCluster>? prepare = null)
    {
        Cluster = new TestCluster(nodes, extra);
        Addresses = Cluster.Nodes.ToDictionary(node => node, _ => $"127.0.0.1:{Ports.Free()}");
        foreach ((int node, string address) in Addresses)
        {
            Cluster.Set(node, "[cluster]", $"[cluster]\nreplicas = {replicas}");
            File.AppendAllText(Cluster.ConfigurationOf(node), $"[etcd]\naddress = \"{address}\"\n");
        }

        prepare?.Invoke(Cluster);
        Cluster.StartAll();
    }

    public TestCluster Cluster { get; }

    public Dictionary<int, string> Addresses { get; }

    public string Endpoints => string.Join(',', Addresses.Values);

    public ProcessResult Etcdctl(string command, int node = 0) =>
        ProcessResult.OfTool("etcdctl", [$"--endpoints={(node == 0 ? Endpoints : Addresses[node])}", .. command.Split(' ')]);

    /// <summary>Repeats a command until it prints a text.</summary>
    public string Prints(string command, string text, int node = 0) =>
        Eventually
            .Holds(
                () => Etcdctl(command, node),
                r => (r.Output + r.Errors).Contains(text, StringComparison.Ordinal),
                Deadline,
                Cluster.Logs
            )
            .Output;

    /// <summary>Returns null if the call fails.</summary>
    public async Task<JsonNode?> TryPostAsync(int node, string path, object body)
    {
        try
        {
            using HttpResponseMessage response = await _http.PostAsJsonAsync(new Uri($"http://{Addresses[node]}/v3/{path}"), body);
            return response.IsSuccessStatusCode ? await response.Content.ReadFromJsonAsync<JsonNode>() : null;
        }
        catch (HttpRequestException)
        {
            return null;
        }
    }

    public void Dispose()
    {
        _http.Dispose();
        Cluster.Dispose();
    }
}
