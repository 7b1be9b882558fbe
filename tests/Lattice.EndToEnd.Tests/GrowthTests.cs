using System.Security.Cryptography;
using System.Text;
using System.Text.Json;
using Lattice.EndToEnd.Tests.Harness;
using Lattice.Grains.Requests;
using Xunit.Abstractions;

namespace Lattice.EndToEnd.Tests;

/// <summary>Clusters with three replicas of each group, whose nodes come and go.</summary>
public sealed class GrowthTests(ITestOutputHelper output)
{
    private static readonly TimeSpan Timeout = TimeSpan.FromMinutes(5);
    private static readonly TimeSpan LongestPause = TimeSpan.FromSeconds(2);

    [Fact]
    [Full(Part.Growth)]
    [Alone]
    public async Task A_cluster_grows_to_sixteen_groups_on_six_nodes_and_shrinks_to_three_others_under_load()
    {
        using var cluster = new TestCluster();
        cluster.Nodes.ToList().ForEach(node => Start(cluster, node, ""));
        cluster.WaitUntilHealthy();
        await using var store = await TestStore.ConnectAsync(cluster);
        await using var load = new WriteLoad(store, writers: 64);
        load.Start();
        load.WaitForMore(1000);
        foreach (int group in new[] { 1, 2, 4, 8 }.SelectMany(groups => Enumerable.Range(1, groups)))
        {
            Measure(load, $"split {group}", () => cluster.Run("admin", "split", $"{group}").AssertSucceeded());
        }

        for (int added = 0; added < 3; added++)
        {
            int node = cluster.AddNode(isListedByOthers: true);
            Start(cluster, node, "");
            Measure(load, $"add-node {node}", () => cluster.Run("admin", "add-node", $"{node}", cluster.AddressOf(node)).AssertSucceeded());
        }

        Measure(load, "balancing", () => WaitFor(cluster, groups => cluster.Nodes.All(n => groups.Count(g => g.Nodes.Contains(n)) == 8)));
        for (int node = 1; node <= 3; node++)
        {
            Measure(load, $"remove-node {node}", () => cluster.Run("admin", "remove-node", $"{node}").AssertSucceeded());
            cluster.Unlist(node);
            File.Delete(cluster.ConfigurationOf(node));
        }

        await load.StopAsync();
        await load.VerifyAsync(store);
        await cluster.AssertStatesAreEqualAsync();
        Assert.All(GroupsOf(cluster), group => Assert.Equal([4, 5, 6], group.Nodes));
        output.WriteLine($"{load.Acknowledged} writes");
    }

    [Fact]
    [Full(Part.Growth)]
    public async Task Six_nodes_store_half_of_the_data_each_and_replace_one_that_is_killed()
    {
        const int Records = 20_000;
        using var cluster = new TestCluster(nodes: 6);
        cluster.Nodes.ToList().ForEach(node => Start(cluster, node, "replace_after_minutes = 1"));
        cluster.WaitUntilHealthy();
        await using var store = await TestStore.ConnectAsync(cluster);
        string[] values = [.. Enumerable.Range(0, Records).Select(_ => RandomText(6_000))];
        var parallel = new ParallelOptions { MaxDegreeOfParallelism = 32 };
        await Parallel.ForAsync(0, Records, parallel, async (i, _) => await store.PutAsync($"key-{i}", values[i]));

        WaitFor(cluster, groups => groups.Length > 1);
        cluster.Nodes.ToList().ForEach(node => cluster.Run("admin", "compact-log", $"{node}", "1000").AssertSucceeded());
        long[] sizes = Eventually.Holds(
            () => cluster.Nodes.Select(node => StateBytes(cluster, node)).ToArray(),
            all => all.All(size => Math.Abs((size / all.Average()) - 1) < 0.15 && size < 1.15 * Records * values[0].Length / 2),
            Timeout,
            () => cluster.Status("--verbose").Output
        );
        output.WriteLine($"MiB in state/: {string.Join(' ', sizes.Select(size => size >> 20))}");
        Assert.All(GroupsOf(cluster), group => Assert.Equal(3, group.Nodes.Select(ZoneOf).Distinct().Count()));

        int lost = cluster.LeaderOf(0);
        cluster[lost].Kill();
        WaitFor(cluster, groups => !groups.Any(g => g.Nodes.Contains(lost)));

        await Parallel.ForAsync(0, Records, parallel, async (i, _) => Assert.Equal(values[i], await store.GetAsync($"key-{i}")));
        output.WriteLine(cluster.Run("admin", "operations").Output + cluster.Status().Output);
    }

    [Fact]
    [Full(Part.Scaling)]
    public async Task An_operator_splits_at_a_slot_moves_a_group_and_rebalances()
    {
        using var cluster = new TestCluster(nodes: 4);
        cluster.Nodes.ToList().ForEach(node => Start(cluster, node, "move_mb_per_second = 1"));
        cluster.WaitUntilHealthy();
        PauseBalancing(cluster);
        await using var store = await TestStore.ConnectAsync(cluster);
        string value = RandomText(75_000);
        await Task.WhenAll(Enumerable.Range(0, 100).Select(i => store.PutAsync($"key-{i}", value)));

        cluster.Run("admin", "split", "1", "--at", "16000").AssertSucceeded();
        Assert.Equal([16_000, 384], GroupsOf(cluster).Select(group => group.Slots));

        // The 10 MB take about ten seconds. The move puts two replicas into one zone.
        int[] before = GroupsOf(cluster)[0].Nodes;
        int to = cluster.Nodes.Except(before).Single();
        int from = before.First(node => ZoneOf(node) != ZoneOf(to));
        Task<ProcessResult> move = Task.Run(() => cluster.Run("admin", "move-group", "1", "--from", $"{from}", "--to", $"{to}"));
        Eventually.Holds(() => cluster.Status().Output, text => text.Contains("Moving: group 1", StringComparison.Ordinal), Timeout);
        (await move).AssertSucceeded();
        Assert.DoesNotContain(from, GroupsOf(cluster)[0].Nodes);

        Assert.Contains("zone", cluster.Run("admin", "rebalance", "--dry-run").Output, StringComparison.Ordinal);
        Assert.DoesNotContain(from, GroupsOf(cluster)[0].Nodes);
        cluster.Run("admin", "rebalance", "--yes").AssertSucceeded();
        Assert.All(GroupsOf(cluster), group => Assert.Equal(3, group.Nodes.Select(ZoneOf).Distinct().Count()));
        Assert.All(await Task.WhenAll(Enumerable.Range(0, 100).Select(i => store.GetAsync($"key-{i}"))), read => Assert.Equal(value, read));
    }

    [Fact]
    [Full(Part.Scaling)]
    public async Task A_group_that_was_split_automatically_is_merged_after_its_records_were_deleted()
    {
        const int Records = 40_000;
        using var cluster = new TestCluster();
        cluster.Nodes.ToList().ForEach(node => Start(cluster, node, "split_mb = 64"));
        cluster.WaitUntilHealthy();
        await using var store = await TestStore.ConnectAsync(cluster);
        var parallel = new ParallelOptions { MaxDegreeOfParallelism = 64 };
        await Parallel.ForAsync(0, Records, parallel, async (i, _) => await store.PutAsync($"key-{i}", RandomText(2_000)));
        Flush();
        WaitFor(cluster, groups => groups.Length > 1);

        await Parallel.ForAsync(10, Records, parallel, async (i, token) => await store.Client.DeleteAsync($"key-{i}", token));
        Flush();

        // The balancer merges five minutes after a split at the earliest.
        WaitFor(cluster, groups => groups.Count(group => group.Slots > 0) == 1, 2 * Timeout);
        Assert.Contains("both are idle", cluster.Run("admin", "operations").Output, StringComparison.Ordinal);
        Assert.Equal(10, await store.Client.ScanPrefixAsync("key-").CountAsync());

        void Flush() => cluster.Nodes.ToList().ForEach(node => cluster.Run("admin", "compact-log", $"{node}", "1000").AssertSucceeded());
    }

    [Fact]
    [Full(Part.Scaling)]
    public async Task While_a_member_is_down_its_group_is_split_only_after_its_replica_was_replaced()
    {
        using var cluster = new TestCluster(nodes: 4);
        cluster.Nodes.ToList().ForEach(node => Start(cluster, node, "split_mb = 64\nreplace_after_minutes = 1"));
        cluster.WaitUntilHealthy();
        PauseBalancing(cluster);
        await using var store = await TestStore.ConnectAsync(cluster);
        var parallel = new ParallelOptions { MaxDegreeOfParallelism = 16 };
        await Parallel.ForAsync(0, 2_000, parallel, async (i, _) => await store.PutAsync($"key-{i}", RandomText(40_000)));
        cluster.Nodes.ToList().ForEach(node => cluster.Run("admin", "compact-log", $"{node}", "1000").AssertSucceeded());
        WaitFor(cluster, groups => groups[0].Bytes > 64 << 20);
        int lost = GroupsOf(cluster)[0].Nodes[^1];
        cluster[lost].Kill();
        Eventually.Holds(() => cluster.Status().Output, text => text.Contains("Degraded", StringComparison.Ordinal), Timeout);

        cluster.Run("admin", "resume-balancing").AssertSucceeded();
        WaitFor(cluster, groups => groups.Length > 1);

        // The group is too large from the start, but its split has to wait for the replacement. The newest operation is listed first.
        string[] decisions =
        [
            .. cluster
                .Run("admin", "operations")
                .Output.Split('\n')
                .TakeWhile(line => !line.Contains("resume-balancing", StringComparison.Ordinal))
                .Where(line => line.Contains("(balancer,", StringComparison.Ordinal))
                .Reverse(),
        ];
        Assert.Contains("rebalance", decisions[0], StringComparison.Ordinal);
        Assert.Contains(decisions, line => line.Contains("split 1", StringComparison.Ordinal));
        Assert.All(GroupsOf(cluster), group => Assert.DoesNotContain(lost, group.Nodes));
    }

    [Fact]
    [Full(Part.Scaling)]
    [Alone]
    public async Task A_group_whose_leader_keeps_a_core_busy_is_split_if_the_operator_allows_splits()
    {
        using var cluster = new TestCluster(nodes: 1, extra: "[performance]\nworker_threads = 2\n");
        cluster.Set(1, "[cluster]\n", "[cluster]\nsplit_mb = 4096\n");
        cluster.StartAll();
        cluster.WaitUntilHealthy();
        await using var store = await TestStore.ConnectAsync(cluster);
        using var end = new CancellationTokenSource();
        Task[] writers = [.. Enumerable.Range(0, 256).Select(_ => WriteAsync())];

        string operations = Eventually.Holds(
            () => cluster.Run("admin", "operations").Output,
            text => text.Contains("split 1", StringComparison.Ordinal),
            Timeout,
            pause: TimeSpan.FromSeconds(10)
        );
        await end.CancelAsync();
        await Task.WhenAll(writers);

        Assert.Contains("% of a core", operations, StringComparison.Ordinal);
        Eventually.Holds(() => GroupsOf(cluster), groups => groups is [{ Slots: > 0 }, { Slots: > 0 }], Timeout);
        output.WriteLine(operations);

        // Commands with many writes cost the leader much more than the client.
        async Task WriteAsync()
        {
            while (!end.IsCancellationRequested)
            {
                int tag = Random.Shared.Next(20_000);
                Operation[] puts =
                [
                    .. Enumerable.Range(0, 64).Select(i => Operation.Put(Encoding.UTF8.GetBytes($"{{{tag}}}{i}"), new byte[8])),
                ];
                await store.Client.ExecuteAsync(new Command([], puts)).ConfigureAwait(false);
            }
        }
    }

    private static string RandomText(int bytes) => Convert.ToBase64String(RandomNumberGenerator.GetBytes(bytes));

    private static void Start(TestCluster cluster, int node, string setting)
    {
        cluster.Set(node, "[cluster]", $"[node]\nzone = \"{ZoneOf(node)}\"\n[cluster]\nreplicas = 3\n{setting}");
        cluster.Start(node);
    }

    private static void PauseBalancing(TestCluster cluster)
    {
        // The group begins on all four nodes, and only a running balancer removes the fourth replica.
        WaitFor(cluster, _ => true);

        // A new cluster accepts the command once all nodes have applied its feature level.
        Eventually.Holds(() => cluster.Run("admin", "pause-balancing"), result => result.ExitCode == 0, Timeout);
    }

    private static char ZoneOf(int node) => "abc"[node % 3];

    private static long StateBytes(TestCluster cluster, int node) =>
        new DirectoryInfo(Path.Combine(cluster.DataOf(node), "state")).EnumerateFiles().Sum(file => file.Exists ? file.Length : 0);

    /// <summary>Waits until all groups have three replicas, none moves, and a condition holds.</summary>
    private static void WaitFor(TestCluster cluster, Func<Group[], bool> condition, TimeSpan? timeout = null) =>
        Eventually.Holds(
            () => GroupsOf(cluster),
            groups => groups.Length > 0 && groups.All(g => g is { Nodes.Length: 3, MovesTo: [], SlotsMoveTo: 0 }) && condition(groups),
            timeout ?? Timeout,
            () => cluster.Run("admin", "operations").Output + cluster.Logs(),
            pause: TimeSpan.FromSeconds(2)
        );

    private static Group[] GroupsOf(TestCluster cluster) =>
        JsonSerializer.Deserialize<Status>(cluster.Status("--json").Output, JsonSerializerOptions.Web)!.Placement?.Groups ?? [];

    private void Measure(WriteLoad load, string name, Action change)
    {
        load.ResetGap();
        change();
        load.WaitForMore(100);
        output.WriteLine($"{DateTime.UtcNow:HH:mm:ss} {name}: longest put {load.LongestPut.TotalMilliseconds:0} ms");
        Assert.True(load.LongestPut < LongestPause, $"{name}: a put took {load.LongestPut.TotalMilliseconds:0} ms.");
        Assert.True(load.LongestGap < LongestPause, $"{name}: writes paused for {load.LongestGap.TotalMilliseconds:0} ms.");
    }

    private sealed record Status(Placement? Placement);

    private sealed record Placement(Group[] Groups);

    private sealed record Group(int Slots, long Bytes, int[] Nodes, int[] MovesTo, uint SlotsMoveTo);
}
