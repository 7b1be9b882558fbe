using System.Globalization;
using Lattice.EndToEnd.Tests.Harness;
using Xunit.Abstractions;

namespace Lattice.EndToEnd.Tests;

/// <summary>Data groups are split and merged under load. No acknowledged write is lost, and none is executed twice.</summary>
[Full(Part.Scaling)]
public sealed class SplitTests(ITestOutputHelper output)
{
    private const int Writers = 64;

    // Longest accepted pause of writes.
    private static readonly TimeSpan LongestPause = TimeSpan.FromSeconds(2);

    [Fact]
    [Promise]
    public async Task A_group_is_split_and_merged_under_load()
    {
        using var cluster = new TestCluster();
        cluster.StartAll();
        cluster.WaitUntilHealthy();
        await using var store = await TestStore.ConnectAsync(cluster);
        await using var load = new WriteLoad(store, writers: 8, pace: WriteLoad.Light);
        load.Start();
        load.WaitForMore(300);

        cluster.Run("admin", "split", "1").AssertSucceeded();
        load.WaitForMore(300);
        Eventually.Holds(
            () => cluster.Status().Output,
            text => text.Contains("leads data group", StringComparison.Ordinal),
            TimeSpan.FromSeconds(60)
        );
        cluster.Run("admin", "merge", "1", "2").AssertSucceeded();
        load.WaitForMore(300);

        Eventually.Holds(() => (Said: cluster.StatusLeader(), Data: cluster.LeaderOf(2)), l => l.Said == l.Data, TimeSpan.FromSeconds(60));
        await load.StopAsync();
        await load.VerifyAsync(store);
        await cluster.AssertStatesAreEqualAsync();
    }

    [Fact]
    [Alone]
    public async Task A_cluster_grows_from_one_group_to_sixteen_and_back_under_load()
    {
        using var cluster = new TestCluster(shards: 1);
        cluster.StartAll();
        cluster.WaitUntilHealthy();
        await using var store = await TestStore.ConnectAsync(cluster);
        await using var load = new WriteLoad(store, Writers);
        load.Start();
        load.WaitForMore(1000);
        for (int groups = 1; groups < 16; groups *= 2)
        {
            for (int group = 1; group <= groups; group++)
            {
                Move(cluster, load, "split", Text(group));
            }
        }

        for (int group = 16; group > 1; group--)
        {
            Move(cluster, load, "merge", Text(group), "1");
        }

        await load.StopAsync();
        await load.VerifyAsync(store);
        await cluster.AssertStatesAreEqualAsync();
    }

    [Fact]
    public async Task A_move_continues_after_its_leader_was_killed()
    {
        using var cluster = new TestCluster(shards: 1);
        cluster.StartAll();
        cluster.WaitUntilHealthy();
        await using var store = await TestStore.ConnectAsync(cluster);

        // Some seconds of copying.
        string large = new('x', 100_000);
        await Task.WhenAll(Enumerable.Range(0, 600).Select(i => store.PutAsync($"large-{i}", large)));
        await using var load = new WriteLoad(store, Writers);
        load.Start();
        load.WaitForMore(1000);
        for (int kill = 0; kill < 2; kill++)
        {
            int source = cluster.LeaderOf(1);
            Task<ProcessResult> split = Task.Run(() => cluster.Run("admin", "split", "1"));
            Eventually.Holds(
                () => cluster.Run("admin", "operations").Output,
                text => text.Contains("running", StringComparison.Ordinal),
                TimeSpan.FromSeconds(30)
            );
            cluster[source].Kill();
            load.WaitForMore(500);
            (await split).AssertSucceeded();
            cluster.Start(source);
            cluster.WaitUntilHealthy();
        }

        await load.StopAsync();
        await load.VerifyAsync(store);
        for (int i = 0; i < 600; i += 37)
        {
            Assert.Equal(large, await store.GetAsync($"large-{i}"));
        }

        await cluster.AssertStatesAreEqualAsync();
    }

    private void Move(TestCluster cluster, WriteLoad load, params string[] command)
    {
        load.ResetGap();
        cluster.Run(["admin", .. command]).AssertSucceeded();
        load.WaitForMore(100);
        output.WriteLine($"{string.Join(' ', command)}: longest put {load.LongestPut.TotalMilliseconds:0} ms");
        Assert.True(load.LongestPut < LongestPause, $"A put took {load.LongestPut.TotalMilliseconds:0} ms.");
        Assert.True(load.LongestGap < LongestPause, $"Writes paused for {load.LongestGap.TotalMilliseconds:0} ms.");
    }

    private static string Text(int number) => number.ToString(CultureInfo.InvariantCulture);
}
