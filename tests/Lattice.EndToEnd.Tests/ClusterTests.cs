using Lattice.Core.Disk;
using Lattice.EndToEnd.Tests.Harness;
using Microsoft.Data.Sqlite;
using Xunit.Abstractions;

namespace Lattice.EndToEnd.Tests;

[Full(Part.Failover)]
public sealed class ClusterTests(ThreeNodes shared, ITestOutputHelper output) : IClassFixture<ThreeNodes>
{
    [Fact]
    public void Three_processes_with_generated_files_form_a_cluster()
    {
        TestCluster cluster = shared.StartAll();

        ProcessResult status = Eventually.Holds(
            () => cluster.Run("status"),
            s => s.Output.Contains("Healthy", StringComparison.Ordinal),
            TimeSpan.FromSeconds(60),
            cluster.Logs
        );

        Assert.Equal(0, status.ExitCode);
        Assert.Contains("Quorum: 3/3", status.Output, StringComparison.Ordinal);
        Assert.Single(status.Output.Split('\n'), line => line.Contains("✅ Leader", StringComparison.Ordinal));
        Assert.Equal(2, status.Output.Split('\n').Count(line => line.Contains("✅ Follower", StringComparison.Ordinal)));
        output.WriteLine($"status took {status.Took.TotalMilliseconds:0} ms");
        foreach (int node in cluster.Nodes)
        {
            output.WriteLine($"node {node}: {cluster[node].ResidentBytes >> 20} MiB resident");
        }
    }

    [Fact]
    public void Status_is_degraded_with_a_node_down_and_unavailable_without_a_majority()
    {
        TestCluster cluster = shared.StartAll();

        cluster[3].Kill();
        ProcessResult degraded = Eventually.Holds(
            () => cluster.Run("status"),
            s => s.ExitCode == 1,
            TimeSpan.FromSeconds(60),
            cluster.Logs
        );
        Assert.Contains("Degraded", degraded.Output, StringComparison.Ordinal);
        Assert.Contains("Quorum", degraded.Output, StringComparison.Ordinal);
        Assert.DoesNotContain("Healthy", degraded.Output, StringComparison.Ordinal);

        cluster[2].Kill();
        ProcessResult unavailable = Eventually.Holds(
            () => cluster.Run("status"),
            s => s.ExitCode == 2,
            TimeSpan.FromSeconds(60),
            cluster.Logs
        );
        Assert.Contains("Unavailable", unavailable.Output, StringComparison.Ordinal);
        Assert.DoesNotContain("Quorum", unavailable.Output, StringComparison.Ordinal);
        Assert.DoesNotContain("Healthy", unavailable.Output, StringComparison.Ordinal);

        cluster[1].Kill();
        Assert.Equal(2, cluster.Run("status").ExitCode);
    }

    [Fact]
    [Alone]
    public void The_silo_of_a_killed_node_is_declared_dead_before_the_probe_timeout()
    {
        const long dead = 6;
        using var cluster = new TestCluster(extra: "[membership]\nprovider = \"sqlite\"\n");
        cluster.StartAll();
        cluster.WaitUntilHealthy();
        cluster[3].Kill();

        // Three probes at intervals of 2.5 s must fail.
        Eventually.Holds(() => SiloStatusOf(cluster, 3), status => status == dead, TimeSpan.FromSeconds(4), cluster.Logs);
    }

    private static long SiloStatusOf(TestCluster cluster, int node)
    {
        using var connection = new SqliteConnection(
            $"Data Source={cluster.Root}/var/lib/lattice/membership.db;Mode=ReadOnly;Pooling=False"
        );
        connection.Open();
        using SqliteCommand command = connection.CreateCommand();
        command.CommandText = "SELECT Status FROM OrleansMembershipTable WHERE SiloName = $name";
        command.Parameters.AddWithValue("$name", $"node-{node}");
        return (long)command.ExecuteScalar()!;
    }

    [Fact]
    public void A_value_can_be_written_and_read_from_the_shell()
    {
        TestCluster cluster = shared.StartAll();

        Assert.Equal(0, cluster.Run("put", "greeting", "hello").ExitCode);
        ProcessResult got = cluster.Run("get", "greeting");

        Assert.Equal((0, "hello"), (got.ExitCode, got.Output.TrimEnd('\n')));
    }

    [Fact]
    [Alone]
    public void A_node_transfers_its_leadership_and_stops_within_five_seconds()
    {
        TestCluster cluster = shared.StartAll();
        int leader = cluster.LeaderOf();

        long began = Environment.TickCount64;
        cluster[leader].Terminate();
        long took = Environment.TickCount64 - began;

        output.WriteLine($"stopped after {took} ms");
        Assert.Equal(0, cluster[leader].ExitCode);
        Assert.NotEqual(leader, cluster.LeaderOf());
        Assert.True(took < 5000, $"The node took {took} ms to stop.\n{cluster.Logs()}");
    }

    [Fact]
    [Alone]
    public void A_node_stops_gracefully_although_another_one_does_not_answer()
    {
        TestCluster cluster = shared.StartAll();
        int leader = cluster.LeaderOf();
        NodeProcess[] followers = [.. cluster.Nodes.Where(node => node != leader).Select(node => cluster[node])];

        followers[0].Pause();
        followers[1].Terminate();
        followers[0].Resume();

        Eventually.Holds(
            () => followers[1].Output,
            log => log.Contains("has stopped gracefully", StringComparison.Ordinal),
            TimeSpan.FromSeconds(10)
        );
    }

    [Fact]
    [Alone]
    public void All_nodes_stop_together_within_five_seconds()
    {
        TestCluster cluster = shared.StartAll();

        long began = Environment.TickCount64;
        foreach (int node in cluster.Nodes)
        {
            cluster[node].RequestShutdown();
        }

        Assert.All(cluster.Nodes, node =>
            Assert.True(cluster[node].WaitForExit(TimeSpan.FromSeconds(5)), $"Node {node} did not stop.\n{cluster.Logs()}")
        );
        long took = Environment.TickCount64 - began;

        output.WriteLine($"stopped after {took} ms");
        Assert.All(cluster.Nodes, node => Assert.Equal((node, 0), (node, cluster[node].ExitCode)));
        // Only a node that stops gracefully empties its lock file.
        Assert.All(cluster.Nodes, node =>
            Assert.Equal((node, 0), (node, new FileInfo(Path.Combine(cluster.DataOf(node), DataDirectoryLock.FileName)).Length))
        );
        Assert.True(took < 5000, $"The nodes took {took} ms to stop.\n{cluster.Logs()}");
    }

    [Fact]
    public async Task Reads_and_writes_continue_without_the_membership_database()
    {
        using var cluster = new TestCluster(extra: "[membership]\nprovider = \"sqlite\"\n");
        cluster.StartAll();
        cluster.WaitUntilHealthy();
        await using var store = await TestStore.ConnectAsync(cluster);
        await using var load = new WriteLoad(store, 16);
        load.Start();
        load.WaitForMore(300);

        foreach (string file in Directory.GetFiles(Path.Combine(cluster.Root, "var/lib/lattice"), "membership*"))
        {
            File.Delete(file);
        }

        load.ResetGap();
        // Long enough for Orleans to read the table several times.
        for (int i = 0; i < 10; i++)
        {
            load.WaitForMore(3000);
        }

        Assert.Equal(0, cluster.Run("put", "without", "table").ExitCode);
        await load.StopAsync();
        await load.VerifyAsync(store);
        Assert.All(cluster.Nodes, node => Assert.True(cluster[node].IsRunning, cluster.Logs()));
        output.WriteLine($"longest pause {load.LongestGap.TotalMilliseconds:0} ms");
    }

    [Fact]
    public async Task A_follower_behind_the_log_catches_up_by_snapshot_under_load()
    {
        using var cluster = new TestCluster(extra: "[storage]\nsnapshot_interval = 200\nmax_wal_size_mb = 4\n");
        cluster.StartAll();
        cluster.WaitUntilHealthy();
        await using var store = await TestStore.ConnectAsync(cluster);
        await using var load = new WriteLoad(store, Writers);
        load.Start();
        load.WaitForMore(500);
        int follower = cluster.Follower();
        cluster[follower].Kill();
        load.WaitForMore(20_000);

        load.ResetGap();
        cluster.Start(follower);
        cluster.WaitUntilHealthy(TimeSpan.FromSeconds(60));
        TimeSpan pause = load.LongestGap;

        await load.StopAsync();
        await load.VerifyAsync(store);
        await cluster.AssertStatesAreEqualAsync();
        output.WriteLine($"longest pause while it came back {pause.TotalMilliseconds:0} ms");
        Assert.Contains("napshot", cluster[follower].Output, StringComparison.Ordinal);
    }

    private const int Writers = 64;
}
