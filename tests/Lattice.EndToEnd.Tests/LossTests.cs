using System.Text;
using Lattice.EndToEnd.Tests.Harness;
using Xunit.Abstractions;
using static Lattice.EndToEnd.Tests.Archives.ArchiveCommands;

namespace Lattice.EndToEnd.Tests;

/// <summary>
/// After a loss, the remaining nodes never elect a leader that may lack acknowledged writes, unless an operator confirms it.
/// </summary>
[Full(Part.Membership)]
public sealed class LossTests(ITestOutputHelper output)
{
    [Fact]
    public void Nodes_without_their_log_or_data_do_not_vote_against_one_that_has_it()
    {
        using var cluster = new TestCluster();
        cluster.StartAll();
        cluster.WaitUntilHealthy();
        cluster.Run("put", "key", "value").AssertSucceeded();
        WaitUntilEqual(cluster);
        KillAll(cluster);

        // Node 1 lost its log, so nodes 1 and 2 are no majority: node 2 might be behind.
        Empty(Path.Combine(cluster.DataOf(1), "wal"));
        cluster.Start(1);
        cluster.Start(2);
        Eventually.Holds(
            () => cluster.Status("1"),
            r => r.Output.Contains("Node 1:", StringComparison.Ordinal) && !r.Output.Contains("Unreachable", StringComparison.Ordinal),
            TimeSpan.FromSeconds(120),
            cluster.Logs
        );
        AssertUnavailable(cluster);
        cluster.Start(3);
        cluster.WaitUntilHealthy(TimeSpan.FromSeconds(120));
        Assert.Equal("value", cluster.Run("get", "key").Output);
        WaitUntilEqual(cluster);
        KillAll(cluster);

        // Nodes 1 and 2 lost everything. They could bootstrap a new cluster, but node 3 remembers the old one.
        Directory.Delete(cluster.DataOf(1), recursive: true);
        Directory.Delete(cluster.DataOf(2), recursive: true);
        cluster.StartAll();
        Eventually.Holds(
            () => cluster.Status(),
            r => !r.Output.Contains("Unreachable", StringComparison.Ordinal) && r.Output.Contains("Node 3:", StringComparison.Ordinal),
            TimeSpan.FromSeconds(120),
            cluster.Logs
        );
        AssertUnavailable(cluster);
        AssertAsksFirst(cluster, 3);
        cluster.Run("admin", "transfer-leadership", "3", "--yes", "--timeout", "60").AssertSucceeded();
        Assert.Equal("value", cluster.Run("get", "key").Output);
        cluster.WaitUntilHealthy(TimeSpan.FromSeconds(120));
    }

    [Fact]
    public async Task After_a_complete_loss_with_a_missing_node_an_operator_decides()
    {
        using var cluster = new TestCluster();
        cluster.StartAll();
        cluster.WaitUntilHealthy();
        cluster.Run("put", "before", "1").AssertSucceeded();
        cluster.Run("backup", "1", FileOf(cluster, 1)).AssertSucceeded();
        cluster.Run("put", "between", "2").AssertSucceeded();
        cluster.Run("backup", "2", FileOf(cluster, 2)).AssertSucceeded();
        cluster.Run("put", "after", "3").AssertSucceeded();
        KillAll(cluster);
        foreach (int node in cluster.Nodes)
        {
            Directory.Delete(cluster.DataOf(node), recursive: true);
        }

        foreach (int node in (int[])[1, 2])
        {
            cluster.Run("restore", $"{node}", FileOf(cluster, node)).AssertSucceeded();
            cluster.Start(node);
        }

        // Node 3 may have had more entries than both.
        Eventually.Holds(
            () => cluster.Status(),
            r => r.Output.Split('\n').Count(l => l.Contains("Unreachable", StringComparison.Ordinal)) == 1,
            TimeSpan.FromSeconds(120),
            cluster.Logs
        );
        AssertUnavailable(cluster);
        AssertAsksFirst(cluster, 1);

        // The most advanced state is used, whichever node is given.
        ProcessResult decided = cluster.Run("admin", "transfer-leadership", "1", "--yes", "--timeout", "60");
        output.WriteLine(decided.ToString());
        Assert.True(decided.ExitCode == 0, cluster.Logs());
        Assert.Equal("1", cluster.Run("get", "before").Output);
        Assert.Equal("2", cluster.Run("get", "between").Output);
        Assert.Equal(1, cluster.Run("get", "after").ExitCode);
        cluster.Run("put", "after", "4").AssertSucceeded();

        // Node 3 returns after all, with an empty disk.
        cluster.Start(3);
        cluster.WaitUntilHealthy(TimeSpan.FromSeconds(120));
        await cluster.AssertStatesAreEqualAsync();
    }

    [Fact]
    public async Task Nodes_that_return_after_a_forced_election_do_not_undo_the_writes_since()
    {
        int[] absent = [2, 3];
        using var cluster = new TestCluster();
        cluster.StartAll();
        WaitUntilAllHaveHistory(cluster);
        cluster.Run("put", "other", "held by all").AssertSucceeded();
        Array.ForEach(["key", "deleted", "unchanged"], key => cluster.Succeed("put", key, "held by all"));
        WaitUntilEqual(cluster);
        cluster[1].Kill();

        // Each transfer begins a term that node 1 does not know.
        foreach (int leader in (int[])[2, 3, 2, 3, 2])
        {
            cluster.Run("admin", "transfer-leadership", $"{leader}", "--timeout", "60").AssertSucceeded();
        }

        Array.ForEach(["key", "deleted", "unchanged", "new"], key => cluster.Succeed("put", key, "abandoned"));
        Array.ForEach(absent, node => cluster[node].Kill());
        cluster.Start(1);
        Eventually.Holds(() => cluster.Status().Output, IsAloneWithoutMajority, TimeSpan.FromSeconds(120), cluster.Logs);
        cluster.Run("admin", "transfer-leadership", "1", "--yes", "--timeout", "60").AssertSucceeded();
        cluster.Run("put", "key", "after the forced election").AssertSucceeded();
        cluster.Succeed("delete", "deleted");

        Array.ForEach(absent, node => cluster.Start(node));
        Eventually.Holds(() => absent.Any(cluster.IsRunning), runs => !runs, TimeSpan.FromSeconds(120), cluster.Logs);

        Assert.True(cluster[1].IsRunning, cluster.Logs());
        cluster[1].Terminate();
        cluster.Start(1);
        Eventually.Holds(() => cluster.Status().Output, text => text.Contains("export-abandoned 2", StringComparison.Ordinal), Deadline);
        foreach (int node in absent)
        {
            Assert.Equal(DivergedNode.ExitCode, cluster[node].ExitCode);
            Assert.Contains($"lattice admin export-abandoned {node}", cluster[node].Output, StringComparison.Ordinal);
            byte[] exported = Encoding.UTF8.GetBytes(cluster.Succeed("admin", "export-abandoned", $"{node}"));
            ProcessResult imported = cluster.RunWithInput(exported, "import", "-");
            Assert.Equal(1, imported.ExitCode);
            Assert.Contains("'key' has changed since", imported.Errors, StringComparison.Ordinal);
            Assert.Contains("'deleted' may have been deleted since", imported.Errors, StringComparison.Ordinal);
            Assert.Equal(
                "key\tafter the forced election\nnew\tabandoned\nother\theld by all\nunchanged\tabandoned\n",
                cluster.Succeed("scan")
            );

            string aside = $"{cluster.DataOf(node)}.aside";
            Directory.Move(cluster.DataOf(node), aside);
            cluster.Succeed("admin", "export-abandoned", $"{node}", "--data-dir", aside, "--backup", $"{aside}.tar.gz");
            string[] saved = cluster.Succeed("backup", "list", $"{aside}.tar.gz").TrimEnd().Split('\n');
            Assert.Equal(
                ["deleted\tabandoned", "key\tabandoned", "new\tabandoned", "other\theld by all", "unchanged\tabandoned"],
                saved.Order()
            );
            cluster.Start(node);
        }

        cluster.WaitUntilHealthy(TimeSpan.FromSeconds(120));
        Assert.Equal("after the forced election", cluster.Run("get", "key").Output);
        await cluster.AssertStatesAreEqualAsync();

        static bool IsAloneWithoutMajority(string status) => status.Contains("Majority lost: 1/3", StringComparison.Ordinal);
    }

    [Fact]
    public async Task Nodes_that_have_run_without_clients_join_the_forced_leader_by_themselves()
    {
        using var cluster = new TestCluster();
        cluster.StartAll();
        WaitUntilAllHaveHistory(cluster);
        cluster[1].Kill();

        // Their system group gets far ahead, and with it the version of Orleans' membership.
        foreach (int node in (int[])[2, 3, 2, 3])
        {
            cluster[node].Terminate();
            cluster.Start(node);
            Eventually.Holds(() => cluster.Status().Output, text => text.Contains("Quorum: 2/3", StringComparison.Ordinal), Deadline);
        }

        cluster[2].Pause();
        cluster[3].Kill();
        cluster.Start(1);
        cluster.WaitUntilListening(1);
        cluster.Succeed("admin", "transfer-leadership", "1", "--yes", "--timeout", "60");
        cluster.Succeed("put", "key", "after the forced election");

        // One joins while it runs, and the other while its host opens its ports. Earlier, etcd's layer would have written a record.
        File.AppendAllText(cluster.ConfigurationOf(3), $"\n[etcd]\naddress = \"127.0.0.1:{Ports.Free()}\"\n");
        cluster[2].Resume();
        cluster.Start(3);

        cluster.WaitUntilHealthy(Deadline);
        Assert.Equal("after the forced election", cluster.Succeed("get", "key", "--endpoints", cluster.GatewayOf(3)));
        await cluster.AssertStatesAreEqualAsync();
    }

    private static string FileOf(TestCluster cluster, int node) => Path.Combine(cluster.Root, $"backups/node{node}.tar.gz");

    private static void KillAll(TestCluster cluster)
    {
        foreach (int node in cluster.Nodes)
        {
            cluster[node].Kill();
        }
    }

    private static void Empty(string folder)
    {
        Directory.Delete(folder, recursive: true);
        Directory.CreateDirectory(folder);
    }

    /// <summary>
    /// A new cluster is healthy a moment before it has a feature level and a history, and gets neither while a node is down. Without
    /// a history, nodes that return after a forced election stop with a divergence.
    /// </summary>
    private static void WaitUntilAllHaveHistory(TestCluster cluster)
    {
        cluster.WaitUntilHealthy();
        Eventually.Holds(
            () => cluster.Nodes.Count(node => cluster[node].Output.Contains("belongs to the history", StringComparison.Ordinal)),
            count => count == cluster.Nodes.Count,
            Deadline,
            cluster.Logs
        );
    }

    private static void WaitUntilEqual(TestCluster cluster) =>
        Eventually.Holds(
            () => cluster.Status(),
            r => r.Output.Split('\n').Count(l => l.Contains(" lag 0 ", StringComparison.Ordinal)) == cluster.Nodes.Count,
            TimeSpan.FromSeconds(120),
            cluster.Logs
        );

    private static void AssertUnavailable(TestCluster cluster)
    {
        ProcessResult written = cluster.Run("put", "key", "other", "--timeout", "5");
        Assert.True(written.ExitCode == 2, written.ToString());
        Assert.DoesNotContain("Quorum", cluster.Run("status").Output, StringComparison.Ordinal);
    }

    private void AssertAsksFirst(TestCluster cluster, int node)
    {
        ProcessResult asked = cluster.Run("admin", "transfer-leadership", $"{node}", "--timeout", "30");
        output.WriteLine(asked.Errors);
        Assert.Equal(1, asked.ExitCode);
        Assert.Contains("lost permanently", asked.Errors, StringComparison.Ordinal);
        Assert.Contains("Not confirmed", asked.Errors, StringComparison.Ordinal);
    }
}
