using System.Collections.Concurrent;
using System.Globalization;
using Lattice.Core.Divergences;
using Lattice.Core.Reports;
using Lattice.EndToEnd.Tests.Harness;
using Xunit.Abstractions;
using static Lattice.EndToEnd.Tests.Harness.Tampering;

namespace Lattice.EndToEnd.Tests;

/// <summary>Modifies stopped nodes so that each is consistent in itself and only a comparison with the others reveals the change.</summary>
[Full(Part.Verification)]
public sealed class ConsistentTamperTests(ITestOutputHelper output)
{
    private const int Writers = 4;

    /// <summary>Changes that a node cannot detect alone, because its state is consistent in itself.</summary>
    private static readonly (string What, bool IsKilled, Action<StoppedState> Tamper)[] AgainstThePeers =
    [
        ("a record is replaced and all hashes are made to fit", false, s => s.Fit(Key, Lie)),
        ("the state lacks what an entry did that it claims to have applied", false, s => s.Fit(Key, "90 coins", revision: 1)),
        ("after a crash the applied index is ahead of the data and the digest fits", true, s => s.MoveApplied(by: 3, isFitted: true)),
    ];

    [Fact]
    public async Task A_consistent_state_that_differs_from_the_others_is_detected_before_it_is_served()
    {
        using var cluster = new TestCluster(extra: Settings, shards: 1);
        await using TestStore store = await StartAsync(cluster);
        await using var load = new WriteLoad(store, Writers);
        load.Start();
        load.WaitForMore(200);
        int node = cluster.Follower();
        cluster.Set(node, Full, Background);
        foreach ((string what, bool isKilled, Action<StoppedState> tamper) in AgainstThePeers)
        {
            foreach ((string from, string to) in isKilled ? [(Background, Background)] : new[] { (Background, Full), (Full, Background) })
            {
                cluster.Set(node, from, to);
                load.WaitForMore(200);
                await FindsAgainstThePeersAsync(cluster, node, what, isKilled, tamper);
            }
        }

        await load.StopAsync();
        await load.VerifyAsync(store);
        Assert.Equal(Value, await store.GetAsync(Key));
        await cluster.AssertStatesAreEqualAsync();
    }

    [Fact]
    public async Task With_two_equally_modified_nodes_the_third_stops_and_with_three_different_ones_none_serves()
    {
        using var cluster = new TestCluster(extra: Settings, shards: 1);
        await using TestStore store = await StartAsync(cluster);
        await using var load = new WriteLoad(store, Writers);
        load.Start();
        load.WaitForMore(200);

        // Digests show differences, not the truth: here the majority is wrong, and the healthy node stops. Writes acknowledged
        // meanwhile remain.
        int healthy = cluster.LeaderOf(Group);
        int[] changed = [.. cluster.Nodes.Where(n => n != healthy)];
        foreach (int node in changed)
        {
            Tamper(cluster, node, s => s.Fit(Key, Lie));
        }

        foreach (int node in changed)
        {
            cluster.Start(node);
        }

        DivergenceReport report = DivergedNode.WaitForHalt(
            cluster,
            healthy,
            "two nodes are changed alike, and the healthy one is the minority",
            DivergenceClass.DiskCorruption,
            DivergenceComponent.StateStore,
            isTold: false
        );
        Assert.Equal(DivergenceVerdict.Minority, report.Verdict);
        Assert.Equal(Key, report.Keys[0].Key);
        load.WaitForMore(200);
        DivergedNode.Rebuild(cluster, healthy);
        await load.StopAsync();
        await load.VerifyAsync(store);
        Assert.Equal(Lie, await store.GetAsync(Key));
        await cluster.AssertStatesAreEqualAsync();

        foreach (int node in cluster.Nodes)
        {
            // Before the second modified node started there was no majority either, so some nodes may have reported that.
            if (File.Exists(UndecidedOf(cluster, node)))
            {
                File.Delete(UndecidedOf(cluster, node));
            }

            Tamper(cluster, node, s => s.Fit(Key, string.Create(CultureInfo.InvariantCulture, $"{node}00 coins")));
        }

        cluster.StartAll();
        AssertUnavailable(cluster);
    }

    /// <summary>Without a majority each node refuses reads and writes and reports why, and none stops.</summary>
    private static void AssertUnavailable(TestCluster cluster)
    {
        foreach (int node in cluster.Nodes)
        {
            string path = UndecidedOf(cluster, node);
            Eventually.Holds(() => File.Exists(path), written => written, DetectionTimeout, cluster.Logs);
            DivergenceReport undecided = DivergedNode.Read(path);
            ReportCorpus.Save(
                cluster,
                undecided,
                "all three nodes are changed differently",
                DivergenceClass.DiskCorruption,
                DivergenceComponent.StateStore
            );
            Assert.Equal((DivergenceVerdict.NoMajority, Group), (undecided.Verdict, undecided.Group));
            Assert.All(undecided.Digests, d => Assert.Null(d.AgreesWithMajority));
            Assert.Contains(Key, undecided.Keys.Select(k => k.Key));
        }

        ProcessResult put = cluster.Run("put", "anything", "1", "--timeout", "5");
        ProcessResult get = cluster.Run("get", Key, "--timeout", "5");
        Assert.True(put.ExitCode != 0 && get.ExitCode != 0 && get.Output.Length == 0, $"{put}\n{get}");
        Assert.All(cluster.Nodes, node =>
            Assert.True(cluster[node].IsRunning && !File.Exists(DivergedNode.ReportOf(cluster, node)), cluster.Logs())
        );
    }

    private static string UndecidedOf(TestCluster cluster, int node) =>
        Path.Combine(cluster.DataOf(node), DivergedData.FolderName, $"no-majority-group-{Group}.json");

    private async Task FindsAgainstThePeersAsync(TestCluster cluster, int node, string what, bool isKilled, Action<StoppedState> tamper)
    {
        Tamper(cluster, node, tamper, isKilled);
        cluster.Start(node);
        ConcurrentBag<string?> answers = await ReadUntilItEndsAsync(cluster, node);
        DivergenceReport report = DivergedNode.WaitForHalt(
            cluster,
            node,
            what,
            DivergenceClass.DiskCorruption,
            DivergenceComponent.StateStore
        );
        output.WriteLine($"{what}: {report.Detection.Kind} during {report.Detection.Phase}, {answers.Count} answers before");

        // The node detects the difference before it serves any read.
        Assert.Empty(answers);
        Assert.Equal((DivergenceKind.PeerDigest, DivergencePhase.Boot), (report.Detection.Kind, report.Detection.Phase));
        DivergedNode.Rebuild(cluster, node);
    }
}
