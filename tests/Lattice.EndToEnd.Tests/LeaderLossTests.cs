using Lattice.EndToEnd.Tests.Harness;
using Xunit.Abstractions;

namespace Lattice.EndToEnd.Tests;

/// <summary>Nodes crash or hang at any time. No acknowledged write is lost, none is executed twice, and writes resume soon.</summary>
[Full(Part.Failover)]
public sealed class LeaderLossTests(ITestOutputHelper output)
{
    private const int Writers = 64;
    private const int Kills = 10;

    // Longest accepted pause for clients while a leader is replaced.
    private static readonly TimeSpan LongestPause = TimeSpan.FromSeconds(2);

    [Fact]
    [Promise]
    public async Task The_leader_that_status_names_leads_the_data_and_its_kill_loses_no_write()
    {
        using var cluster = new TestCluster();
        cluster.StartAll();
        cluster.WaitUntilHealthy();
        await using var store = await TestStore.ConnectAsync(cluster);
        await using var load = new WriteLoad(store, writers: 8, pace: WriteLoad.Light);
        load.Start();
        load.WaitForMore(200);
        AssertStatusNamesTheLeader(cluster);

        int killed = cluster.KillLeader();
        load.WaitForMore(200);

        AssertStatusNamesTheLeader(cluster);
        cluster.Start(killed);
        cluster.WaitUntilHealthy();
        await load.StopAsync();
        await load.VerifyAsync(store);
        await cluster.AssertStatesAreEqualAsync();
    }

    [Fact]
    [Alone]
    public async Task Acknowledged_writes_survive_ten_kills_of_the_leader_under_load()
    {
        using var cluster = new TestCluster();
        cluster.StartAll();
        cluster.WaitUntilHealthy();
        await using var store = await TestStore.ConnectAsync(cluster);
        await using var load = new WriteLoad(store, Writers);
        load.Start();
        load.WaitForMore(1000);
        var pauses = new List<TimeSpan>();
        for (int kill = 0; kill < Kills; kill++)
        {
            load.ResetGap();
            int leader = cluster.KillLeader();
            load.WaitForMore(500);
            pauses.Add(load.LongestGap);
            cluster.Start(leader);
            cluster.WaitUntilHealthy();
        }

        await load.StopAsync();
        await load.VerifyAsync(store);
        await cluster.AssertStatesAreEqualAsync();
        Report(pauses, load);
        Assert.All(pauses, pause => Assert.True(pause < LongestPause, $"Writes paused for {pause.TotalMilliseconds:0} ms."));
    }

    [Fact]
    [Alone]
    public async Task Acknowledged_writes_survive_a_leader_that_hangs_for_five_seconds()
    {
        using var cluster = new TestCluster();
        cluster.StartAll();
        cluster.WaitUntilHealthy();
        await using var store = await TestStore.ConnectAsync(cluster);
        await using var load = new WriteLoad(store, Writers);
        load.Start();
        load.WaitForMore(1000);
        var pauses = new List<TimeSpan>();
        for (int hang = 0; hang < 2; hang++)
        {
            load.ResetGap();
            int leader = cluster.LoseLeader(node => node.Pause());
            using (var timer = new PeriodicTimer(TimeSpan.FromSeconds(5)))
            {
                await timer.WaitForNextTickAsync();
            }

            pauses.Add(load.LongestGap);
            cluster[leader].Resume();
            load.WaitForMore(500);
            cluster.WaitUntilHealthy();
        }

        await load.StopAsync();
        await load.VerifyAsync(store);
        await cluster.AssertStatesAreEqualAsync();
        Report(pauses, load);
        Assert.All(pauses, pause => Assert.True(pause < LongestPause, $"Writes paused for {pause.TotalMilliseconds:0} ms."));
    }

    [Fact]
    [Alone]
    public async Task Acknowledged_writes_survive_a_kill_of_all_nodes_and_two_of_them_can_serve()
    {
        using var cluster = new TestCluster();
        cluster.StartAll();
        cluster.WaitUntilHealthy();
        await using var store = await TestStore.ConnectAsync(cluster);
        await using var load = new WriteLoad(store, Writers);
        load.Start();
        load.WaitForMore(1000);
        foreach (int node in cluster.Nodes)
        {
            cluster[node].Kill();
        }

        long began = Environment.TickCount64;
        cluster.Start(1);
        cluster.Start(2);
        load.WaitForMore(200);
        long took = Environment.TickCount64 - began;
        output.WriteLine($"two of three served {took} ms after their start");
        await load.StopAsync();
        await load.VerifyAsync(store);
        cluster.Start(3);
        cluster.WaitUntilHealthy();
        await cluster.AssertStatesAreEqualAsync();
        Assert.True(took < 10_000, $"The two nodes served after {took} ms.");
    }

    [Fact]
    [Alone]
    public async Task A_client_of_a_killed_gateway_continues_with_another()
    {
        using var cluster = new TestCluster();
        cluster.StartAll();
        cluster.WaitUntilHealthy();
        int follower = cluster.Follower();
        await using var store = await TestStore.ConnectAsync(cluster, first: follower);
        await using var load = new WriteLoad(store, 8);
        load.Start();
        load.WaitForMore(200);
        load.ResetGap();
        cluster[follower].Kill();
        load.WaitForMore(500);
        TimeSpan pause = load.LongestGap;
        await load.StopAsync();
        await load.VerifyAsync(store);
        Report([pause], load);
        Assert.True(pause < LongestPause, $"Writes paused for {pause.TotalMilliseconds:0} ms.");
    }

    [Fact]
    [Alone]
    public async Task A_new_client_with_one_known_node_survives_an_early_kill_of_the_leader()
    {
        var pauses = new List<TimeSpan>();
        for (int round = 0; round < 3; round++)
        {
            using var cluster = new TestCluster();
            cluster.StartAll();
            cluster.WaitUntilHealthy();
            int leader = cluster.LeaderOf();
            await using var store = await TestStore.ConnectAsync(cluster, first: leader);
            await using var load = new WriteLoad(store, 16);
            load.Start();
            load.WaitForMore(1);
            load.ResetGap();
            cluster[leader].Kill();
            load.WaitForMore(500);
            pauses.Add(load.LongestGap);
            Assert.NotEqual(leader, cluster.LeaderOf());
            await load.StopAsync();
            await load.VerifyAsync(store);
            Report(pauses, load);
        }

        Assert.All(pauses, pause => Assert.True(pause < LongestPause, $"Writes paused for {pause.TotalMilliseconds:0} ms."));
    }

    // The leader can change between the two commands.
    private static void AssertStatusNamesTheLeader(TestCluster cluster) =>
        Eventually.Holds(() => (Said: cluster.StatusLeader(), Data: cluster.LeaderOf()), l => l.Said == l.Data, TimeSpan.FromSeconds(60));

    private void Report(IEnumerable<TimeSpan> pauses, WriteLoad load)
    {
        List<double> sorted = [.. pauses.Select(p => p.TotalMilliseconds).Order()];
        output.WriteLine(
            $"{load.Acknowledged} writes acknowledged; pauses in ms: "
                + $"{string.Join(' ', sorted.Select(p => $"{p:0}"))}, median {sorted[sorted.Count / 2]:0}"
        );
    }
}
