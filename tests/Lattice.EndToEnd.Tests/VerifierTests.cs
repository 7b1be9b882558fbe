using System.Text.Json;
using System.Text.RegularExpressions;
using Lattice.Client;
using Lattice.EndToEnd.Tests.Harness;

namespace Lattice.EndToEnd.Tests;

/// <summary>Differing replicas as operators see them, from the fault to the end of the incident.</summary>
[Full(Part.Verification)]
public sealed class VerifierTests
{
    private const int Group = 1;
    private const int Records = 40;

    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(60);

    [Fact]
    public async Task An_injected_fault_is_an_incident_until_the_cleared_node_returns()
    {
        using TestCluster cluster = Start();
        int node = NodesInRole(cluster, "Follower")[0];
        cluster.Run("admin", "drill", $"{node}", "memory", "--group", $"{Group}").AssertSucceeded();
        Assert.Equal(0, await FailedWritesAsync(cluster));
        AssertHalts(cluster, node);

        string degraded = StatusThat(cluster, 1, s => s.Contains("halted: memory-corruption", StringComparison.Ordinal));
        Assert.Contains("Degraded", degraded, StringComparison.Ordinal);
        Assert.DoesNotContain("Healthy", degraded, StringComparison.Ordinal);
        Assert.Matches($"(?m)^Node {node}: ❌ Unreachable .* halted: memory-corruption in group {Group}$", degraded);
        Assert.Matches($@"(?m)^Verification: 1 open incident: node {node} halted: memory-corruption \(group {Group}\)", degraded);
        JsonElement open = Assert.Single(WaitForIncidents(cluster, "open"));
        using (var report = JsonDocument.Parse(File.ReadAllText(Path.Combine(cluster.DataOf(node), "divergence-report.json"))))
        {
            Assert.Equal(report.RootElement.GetProperty("id").GetString(), open.GetProperty("id").GetString());
        }

        Assert.Equal(("halt", "open", "memory-corruption"), (Text(open, "kind"), Text(open, "state"), Text(open, "class")));
        Assert.Equal((node, Group), (open.GetProperty("nodes")[0].GetInt32(), open.GetProperty("group").GetInt32()));

        cluster.Run("admin", "clear-divergence", $"{node}", "--yes").AssertSucceeded();
        cluster.Start(node);
        cluster.WaitUntilHealthy(Timeout);

        JsonElement over = Assert.Single(WaitForIncidents(cluster, "resolved"));
        Assert.Equal((Text(open, "id"), "resolved"), (Text(over, "id"), Text(over, "state")));
        Assert.Contains("  resolved  ", cluster.Run("admin", "incidents").Output, StringComparison.Ordinal);
        string audit = Eventually.Holds(
            () => cluster.Run("admin", "audit").Output,
            a => a.Contains($"clear-divergence {node}  done", StringComparison.Ordinal),
            Timeout,
            cluster.Logs
        );
        Assert.Contains($"drill {node} memory --group {Group}  began", audit, StringComparison.Ordinal);
        Assert.Contains($"drill {node} memory --group {Group}  done", audit, StringComparison.Ordinal);
        Assert.Contains("was cleared by", cluster[node].Output, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_difference_without_a_majority_makes_the_group_unavailable_until_a_third_replica_decides()
    {
        using TestCluster cluster = Start();
        int leader = NodesInRole(cluster, "Leader")[0];
        int third = NodesInRole(cluster, "Follower")[0];
        cluster[third].Terminate();
        cluster.Run("admin", "drill", $"{leader}", "command", "--group", $"{Group}").AssertSucceeded();

        // The leader replies before the other node can detect the difference.
        int failed = 0;
        for (int round = 0; round < 3 && failed == 0; round++)
        {
            failed = await FailedWritesAsync(cluster);
        }

        Assert.NotEqual(0, failed);

        string undecided = StatusThat(cluster, 2, s => s.Contains("Undecided", StringComparison.Ordinal));
        Assert.Contains($"Unavailable\nUndecided in group {Group}: 2/3 reachable", undecided, StringComparison.Ordinal);
        Assert.DoesNotContain("Healthy", undecided, StringComparison.Ordinal);
        Assert.DoesNotContain("Quorum", undecided, StringComparison.Ordinal);
        Assert.True(
            Regex.IsMatch(undecided, $"^Node {leader}: ❌ .* differs in group {Group}$", RegexOptions.Multiline, Timeout),
            undecided
        );
        JsonElement open = Eventually.Holds(() => Incidents(cluster), i => i.Count == 1, Timeout, cluster.Logs)[0];
        Assert.Equal(("no-majority", "open"), (Text(open, "kind"), Text(open, "state")));

        cluster.Start(third);
        AssertHalts(cluster, leader);
        Assert.Equal(0, await FailedWritesAsync(cluster));
        cluster.Run("admin", "clear-divergence", $"{leader}", "--yes").AssertSucceeded();
        cluster.Start(leader);
        cluster.WaitUntilHealthy(Timeout);
        Assert.Contains(WaitForIncidents(cluster, "resolved"), incident => Text(incident, "id") == Text(open, "id"));
    }

    private static TestCluster Start()
    {
        var cluster = new TestCluster(extra: "[verification]\nallow_drills = true\n");
        cluster.StartAll();
        cluster.WaitUntilHealthy(Timeout);
        StatusThat(cluster, 0, s => s.Contains("Verification: no replica differs; all compared", StringComparison.Ordinal));
        return cluster;
    }

    /// <summary>Writes records of all groups concurrently.</summary>
    /// <returns>The number of failed writes.</returns>
    private static async Task<int> FailedWritesAsync(TestCluster cluster)
    {
        var options = new LatticeClientOptions { ClusterName = cluster.Name };
        foreach (string gateway in cluster.Gateways)
        {
            options.Gateways.Add(gateway);
        }

        await using LatticeClient client = await LatticeClient.ConnectAsync(options);
        Task[] writes = [.. Enumerable.Range(0, Records).Select(i => client.PutAsync($"key-{i}", $"value-{i}"))];
        await Task.WhenAll(writes).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        Assert.All(writes.Where(w => w.IsFaulted), w => Assert.IsAssignableFrom<LatticeException>(w.Exception!.InnerException));
        return writes.Count(w => w.IsFaulted);
    }

    private static void AssertHalts(TestCluster cluster, int node)
    {
        Eventually.Holds(() => cluster[node].IsRunning, running => !running, Timeout, cluster.Logs);
        Assert.Equal(65, cluster[node].ExitCode);
    }

    private static string StatusThat(TestCluster cluster, int exitCode, Func<string, bool> isWanted) =>
        Eventually.Holds(() => cluster.Status(), s => s.ExitCode == exitCode && isWanted(s.Output), Timeout, cluster.Logs).Output;

    private static List<int> NodesInRole(TestCluster cluster, string role)
    {
        using var status = JsonDocument.Parse(cluster.Run("status", "--json").Output);
        return
        [
            .. status
                .RootElement.GetProperty("nodes")
                .EnumerateArray()
                .Where(n =>
                    n.GetProperty("groups")
                        .EnumerateArray()
                        .Any(g => g.GetProperty("group").GetInt32() == Group && g.GetProperty("role").GetString() == role)
                )
                .Select(n => n.GetProperty("node").GetInt32()),
        ];
    }

    /// <summary>Waits until there are incidents, and all have a state. A verifier updates them with a delay.</summary>
    private static List<JsonElement> WaitForIncidents(TestCluster cluster, string state) =>
        Eventually.Holds(
            () => Incidents(cluster),
            all => all.Count > 0 && all.TrueForAll(i => Text(i, "state") == state),
            Timeout,
            cluster.Logs
        );

    private static List<JsonElement> Incidents(TestCluster cluster)
    {
        ProcessResult asked = cluster.Run("admin", "incidents", "--json");
        Assert.True(asked.ExitCode is 0 or 2, asked.ToString());
        using var document = JsonDocument.Parse(asked.Output);
        return [.. document.RootElement.GetProperty("incidents").EnumerateArray().Select(e => e.Clone())];
    }

    private static string Text(JsonElement element, string property) => element.GetProperty(property).GetString()!;
}
