using Lattice.Core.Reports;
using Lattice.EndToEnd.Tests.Archives;
using Lattice.EndToEnd.Tests.Harness;

namespace Lattice.EndToEnd.Tests;

/// <summary><c>[verification] on_divergence = "rebuild"</c>, with real faults.</summary>
[Full(Part.Verification)]
public sealed class RebuildTests : IDisposable
{
    private const string Detected = "STATE DIVERGENCE DETECTED";
    private const string Rebuilt = "rebuilt after a divergence";

    private static readonly TimeSpan Timeout = TimeSpan.FromMinutes(2);

    private readonly TestFolder _folder = new();

    private string Settings =>
        ArchiveCommands.Settings(Directory.CreateDirectory(_folder.File("archive")).FullName, ArchiveCommands.WriteKey(_folder.File("key")))
        + "\n[verification]\nallow_drills = true\non_divergence = \"rebuild\"\n";

    public void Dispose() => _folder.Dispose();

    [Fact]
    public async Task After_each_drill_under_load_the_node_returns_by_itself_but_only_once_a_day()
    {
        using var cluster = new TestCluster(extra: Settings);
        cluster.StartAll();
        cluster.WaitUntilHealthy(Timeout);
        await using var store = await TestStore.ConnectAsync(cluster);
        await using var load = new WriteLoad(store, 8);
        await using var reads = new ReadLoad(store, load, 2);
        load.Start();
        reads.Start();
        int node = 0;
        foreach ((int place, string kind) in ((string[])["memory", "cache", "disk", "command", "protocol"]).Index())
        {
            load.WaitForMore(500);
            int leader = cluster.LeaderOf();
            node = place % 2 == 0 ? leader : cluster.Nodes.First(n => n != leader);

            // As if a day had passed.
            File.Delete(Path.Combine(cluster.DataOf(node), "divergence-rebuilt.json"));
            Drill(cluster, node, kind);

            string status = WaitUntilRebuilt(cluster);
            Assert.Contains("Degraded", status, StringComparison.Ordinal);
            Assert.Contains($"lattice admin acknowledge-rebuild {node}", status, StringComparison.Ordinal);
            await WaitForMetricAsync(cluster, node, "lattice_rebuild_unacknowledged{} 1");
            string evidence = Assert.Single(Directory.GetDirectories(Path.Combine(cluster.DataOf(node), DivergedData.FolderName)));
            Assert.Equal(node, DivergedNode.Read(Path.Combine(evidence, DivergenceReportFile.FileName)).Node);
            cluster.Run("admin", "verify", $"{node}").AssertSucceeded();

            cluster.Run("admin", "acknowledge-rebuild", $"{node}").AssertSucceeded();
            cluster.WaitUntilHealthy(Timeout);
            await WaitForMetricAsync(cluster, node, "lattice_rebuild_unacknowledged{} 0");
        }

        Assert.Equal(1, cluster.Run("admin", "acknowledge-rebuild", $"{node}").ExitCode);
        Assert.Contains("the node itself", cluster.Run("admin", "audit").Output, StringComparison.Ordinal);
        Drill(cluster, node, "memory");
        Assert.True(cluster[node].WaitForExit(Timeout), cluster.Logs());
        Assert.Equal(DivergedNode.ExitCode, cluster[node].ExitCode);
        ProcessResult refused = cluster.Run("start", $"{node}", cluster.ConfigurationOf(node));
        Assert.Contains("within the last day", refused.Errors, StringComparison.Ordinal);
        DivergedNode.Rebuild(cluster, node);

        await reads.StopAsync();
        await load.StopAsync();
        await load.VerifyAsync(store);
        await cluster.AssertStatesAreEqualAsync();
        AssertArchiveIsWhole(cluster);
    }

    [Fact]
    public void A_node_with_certificates_keeps_its_data_until_the_others_are_a_majority()
    {
        using var files = new SecurityFiles();
        using var cluster = new TestCluster(extra: $"{Settings}{files.TokensAndTls}");
        ProcessResult token = cluster.Run("token", "create", "operator", "--role", "admin", "--config", cluster.ConfigurationOf(1));
        File.WriteAllText(files.OperatorTokenFile, token.Output.Trim());
        cluster.StartAll();
        cluster.WaitUntilHealthy(Timeout);
        cluster.Run("put", "key", "value").AssertSucceeded();
        cluster.WaitUntilHealthy(Timeout);
        cluster[3].Terminate();
        Eventually.Holds(() => cluster.Run("get", "key"), got => got.ExitCode == 0, Timeout, cluster.Logs);

        Drill(cluster, 1, "disk");
        WaitUntilItWaits();
        cluster[1].Terminate();
        Assert.Equal(0, cluster[1].ExitCode);
        cluster.Start(1);
        WaitUntilItWaits();

        cluster.Start(3);
        WaitUntilRebuilt(cluster);

        // The report outlasts a restart.
        cluster[1].Terminate();
        cluster.Start(1);
        Eventually.Holds(
            () => cluster.Status().Output,
            status => status.Contains("acknowledge-rebuild 1", StringComparison.Ordinal),
            Timeout,
            cluster.Logs
        );
        WaitUntilRebuilt(cluster);
        cluster.Run("admin", "acknowledge-rebuild", "1").AssertSucceeded();
        cluster.WaitUntilHealthy(Timeout);
        Assert.Equal("value", cluster.Run("get", "key").Output.Trim());
        AssertArchiveIsWhole(cluster);

        void WaitUntilItWaits()
        {
            Eventually.Holds(
                () => cluster[1].Output,
                output => output.Contains("once a majority agrees without it: group 0 has none", StringComparison.Ordinal),
                Timeout,
                cluster.Logs
            );
            Assert.True(File.Exists(DivergedNode.ReportOf(cluster, 1)));
            Assert.NotEmpty(Directory.GetFiles(Path.Combine(cluster.DataOf(1), "wal")));
        }
    }

    /// <summary>No wrong entry or digest has reached it: one timeline replays through all faults.</summary>
    private static void AssertArchiveIsWhole(TestCluster cluster)
    {
        cluster.WaitForArchive(DateTimeOffset.UtcNow);
        Assert.Single(cluster.Succeed("archive", "list", "--json").Split('\n', StringSplitOptions.RemoveEmptyEntries));
        Assert.Contains("digests of all 2 groups match", cluster.Succeed("archive", "verify"), StringComparison.Ordinal);
    }

    /// <summary>Injects a fault until the node has found it: clients may overwrite a damaged record before it is read.</summary>
    private static void Drill(TestCluster cluster, int node, string kind)
    {
        int before = cluster[node].Output.Length;
        bool IsFound() => cluster[node].Output.IndexOf(Detected, before, StringComparison.Ordinal) >= 0;

        cluster.Run("admin", "drill", $"{node}", kind).AssertSucceeded();
        for (int left = 5; kind is "cache" or "disk" && cluster.Run("admin", "verify", $"{node}").ExitCode == 0 && !IsFound(); left--)
        {
            Assert.True(left > 0, $"The drill {kind} was never found.\n{cluster.Logs()}");
            cluster.Run("admin", "drill", $"{node}", kind);
        }

        Eventually.Holds(IsFound, isFound => isFound, Timeout, cluster.Logs);
    }

    private static Task<string> WaitForMetricAsync(TestCluster cluster, int node, string line) =>
        Eventually.HoldsAsync(() => cluster.MetricsOfAsync(node), page => page.Split('\n').Contains(line), Timeout, line);

    private static string WaitUntilRebuilt(TestCluster cluster) =>
        Eventually.Holds(
            () => cluster.Status().Output,
            status => status.Contains(Rebuilt, StringComparison.Ordinal),
            Timeout,
            cluster.Logs,
            TimeSpan.FromSeconds(1)
        );
}
