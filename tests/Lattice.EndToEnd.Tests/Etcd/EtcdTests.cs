using System.Collections.Concurrent;
using System.Text;
using Lattice.EndToEnd.Tests.Harness;
using static Lattice.EndToEnd.Tests.Etcd.EtcdNodes;

namespace Lattice.EndToEnd.Tests.Etcd;

[Full(Part.Etcd)]
public sealed class EtcdTests
{
    [Fact]
    public void A_node_with_a_flipped_bit_in_a_key_halts_and_is_cleared_by_its_directory()
    {
        using var nodes = new EtcdNodes(extra: "[verification]\nallow_drills = true\n");
        TestCluster cluster = nodes.Cluster;
        nodes.Prints("put account 100", "OK");
        nodes.Prints("get account", "100", node: 3);

        cluster.Run("admin", "drill", "3", "etcd").AssertSucceeded();
        Assert.NotEqual(0, cluster.Run("admin", "verify", "3").ExitCode);

        Assert.True(cluster[3].WaitForExit(Deadline), cluster.Logs());
        Assert.Equal(DivergedNode.ExitCode, cluster[3].ExitCode);
        Assert.Contains("has changed in memory", cluster[3].Output, StringComparison.Ordinal);
        Assert.Equal(1, cluster.Run("admin", "clear-divergence", "2", "--data-dir", cluster.DataOf(3), "--yes").ExitCode);
        cluster.Run("admin", "clear-divergence", "3", "--data-dir", cluster.DataOf(3), "--yes").AssertSucceeded();
        cluster.Start(3);
        nodes.Prints("get account", "100", node: 3);
    }

    [Fact]
    public async Task A_watch_has_every_acknowledged_write_once_while_leaders_are_killed_and_paused()
    {
        using var nodes = new EtcdNodes();
        TestCluster cluster = nodes.Cluster;
        string lease = nodes.Prints("lease grant 30", "granted").Split(' ')[1];
        using var keepAlive = NodeProcess.OfProgram("etcdctl", $"--endpoints={nodes.Endpoints}", "lease", "keep-alive", lease);
        using var watch = NodeProcess.OfProgram("etcdctl", $"--endpoints={nodes.Endpoints}", "watch", "k", "--rev=1");
        using var stop = new CancellationTokenSource();
        var acknowledged = new ConcurrentDictionary<int, string>();
        Task[] writers = [.. Enumerable.Range(0, 6).Select(writer => Task.Run(() => WriteAsync(writer)))];
        for (int round = 0; round < 6; round++)
        {
            cluster.WaitUntilHealthy();
            bool pauses = round % 3 == 2;
            int leader = pauses ? cluster.LoseLeader(node => node.Pause()) : cluster.KillLeader();
            Action heal = pauses ? cluster[leader].Resume : () => cluster.Start(leader);
            int before = acknowledged.Count;
            Eventually.Holds(() => acknowledged.Count, count => count > before + 200, Deadline, cluster.Logs);
            heal();
        }

        await stop.CancelAsync();
        await Task.WhenAll(writers);

        string[] values = Eventually.Holds(
            () => watch.Output.Split('\n').Where(line => line.StartsWith('#')).ToArray(),
            seen => seen.Length + 1 >= acknowledged.Keys.Max(),
            Deadline,
            () => string.Join('\n', watch.Output.Split('\n').TakeLast(5))
        );
        Assert.Distinct(values);
        Assert.All(acknowledged, write => Assert.Equal(write.Value, values[write.Key - 2]));
        nodes.Prints("lease list", lease);
        Assert.Single(
            cluster.Nodes.Select(node => nodes.Prints("endpoint hashkv", $"{nodes.Addresses[node]}, ", node).Split(' ')[1]).Distinct()
        );

        async Task WriteAsync(int writer)
        {
            for (int i = 0; !stop.IsCancellationRequested; i++)
            {
                var put = new { key = "k"u8.ToArray(), value = Encoding.UTF8.GetBytes($"#{writer}/{i}") };
                if (await nodes.TryPostAsync(1 + (writer % 3), "kv/put", put) is { } response)
                {
                    Assert.True(acknowledged.TryAdd(int.Parse((string)response["header"]!["revision"]!, provider: null), $"#{writer}/{i}"));
                }

                await Task.Delay(5);
            }
        }
    }

    [Fact]
    public void A_node_without_a_majority_ends_its_watches_and_serves_only_serializable_reads()
    {
        using var nodes = new EtcdNodes();
        nodes.Cluster.WaitUntilHealthy();
        nodes.Prints("move-leader 1", "Leadership transferred");
        Assert.Equal(1, nodes.Cluster.LeaderOf(1));
        nodes.Prints("put k stored", "OK", node: 1);
        using var watch = NodeProcess.OfProgram("etcdctl", $"--endpoints={nodes.Addresses[1]}", "watch", "k", "--rev=1");
        Eventually.Holds(() => watch.Output, output => output.Contains("stored", StringComparison.Ordinal), Deadline);

        nodes.Cluster[2].Pause();
        nodes.Cluster[3].Pause();

        Assert.NotEqual(0, nodes.Etcdctl("put k uncommitted", node: 1).ExitCode);
        Assert.NotEqual(0, nodes.Etcdctl("get k", node: 1).ExitCode);
        nodes.Prints("get k --consistency=s", "stored", node: 1);
        Eventually.Holds(() => watch.Output, output => output.Contains("no leader", StringComparison.Ordinal), Deadline);
        Assert.DoesNotContain("uncommitted", watch.Output, StringComparison.Ordinal);
    }

    [Fact]
    public void A_node_without_a_replica_serves_the_key_space()
    {
        using var nodes = new EtcdNodes(nodes: 4, replicas: 3);
        nodes.Cluster.WaitUntilHealthy();
        Assert.All(nodes.Cluster.Nodes, node => nodes.Prints("put k before", "OK", node));

        int leader = nodes.Cluster.KillLeader();

        foreach (int node in nodes.Cluster.Nodes.Except([leader]))
        {
            using var watch = NodeProcess.OfProgram("etcdctl", $"--endpoints={nodes.Addresses[node]}", "watch", "k", "--rev=1");
            Eventually.Holds(() => watch.Output, output => output.Contains("before", StringComparison.Ordinal), Deadline);
            nodes.Prints($"put k after{node}", "OK", node);
            Eventually.Holds(() => watch.Output, output => output.Contains($"after{node}", StringComparison.Ordinal), Deadline);
        }
    }

    [Fact]
    [Promise]
    public void A_backup_has_keys_history_and_leases()
    {
        using var nodes = new EtcdNodes(nodes: 1);
        string lease = nodes.Prints("lease grant 3600", "granted").Split(' ')[1];
        string backup = Path.Combine(nodes.Cluster.Root, "backup.tar.gz");
        nodes.Prints("put k first", "OK");
        nodes.Prints($"put k second --lease={lease}", "OK");
        nodes.Cluster.Run("backup", "1", backup).AssertSucceeded();
        nodes.Prints("put k third", "OK");
        nodes.Cluster[1].Terminate();
        Assert.Equal(0, nodes.Cluster[1].ExitCode);
        Directory.Delete(nodes.Cluster.DataOf(1), recursive: true);

        nodes.Cluster.Run("restore", "1", backup).AssertSucceeded();
        nodes.Cluster.Start(1);

        nodes.Prints("get k", "second");
        nodes.Prints("get k --rev=2", "first");
        nodes.Prints($"lease timetolive {lease} --keys", "keys([k])");
    }
}
