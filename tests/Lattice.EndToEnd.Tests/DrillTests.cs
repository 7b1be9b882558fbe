using System.Globalization;
using Lattice.Core.Consensus;
using Lattice.Core.Divergences;
using Lattice.Core.Reports;
using Lattice.EndToEnd.Tests.Harness;
using Xunit.Abstractions;

namespace Lattice.EndToEnd.Tests;

/// <summary>
/// Injects real faults into one of three nodes under load. The node must detect the fault, stop and report the cause while the
/// other two continue. Then the manual's procedure restores it. All faults use one cluster.
/// </summary>
[Full(Part.Verification)]
public sealed class DrillTests(ITestOutputHelper output)
{
    private const uint Group = 1;
    private const int Writers = 8;
    private const int Readers = 2;
    private const int MaxDrills = 5;
    private const string Settings = "[verification]\nallow_drills = true\nredact_values = true\nkeep_divergence_mb = 0\n";

    private static readonly TimeSpan Timeout = TimeSpan.FromMinutes(2);

    /// <summary>Longest accepted pause of writes.</summary>
    private static readonly TimeSpan LongestPause = TimeSpan.FromSeconds(2);

    private static readonly (string Kind, DivergenceClass Cause, DivergenceComponent Component)[] Kinds =
    [
        ("memory", DivergenceClass.MemoryCorruption, DivergenceComponent.StateMachine),
        ("cache", DivergenceClass.CacheIncoherence, DivergenceComponent.RecordCache),
        ("disk", DivergenceClass.DiskCorruption, DivergenceComponent.StateStore),
        ("command", DivergenceClass.NondeterministicCommand, DivergenceComponent.StateMachine),
        ("protocol", DivergenceClass.ProtocolViolation, DivergenceComponent.Consensus),
    ];

    [Fact]
    [Promise]
    public async Task A_leader_with_corrupted_memory_stops_and_is_rebuilt_without_a_lost_write()
    {
        using var cluster = new TestCluster(extra: Settings);
        cluster.StartAll();
        cluster.WaitUntilHealthy(Timeout);
        await using var store = await TestStore.ConnectAsync(cluster);
        await using var load = new WriteLoad(store, Writers, pace: WriteLoad.Light);
        load.Start();
        load.WaitForMore(200);
        int leader = cluster.LeaderOf(Group);

        RunDrill(cluster, leader, "memory", "drill on the leader", DivergenceClass.MemoryCorruption, DivergenceComponent.StateMachine);
        load.WaitForMore(200);
        DivergedNode.Rebuild(cluster, leader);

        await load.StopAsync();
        await load.VerifyAsync(store);
        await cluster.AssertStatesAreEqualAsync();
    }

    [Fact]
    [Alone]
    public async Task Every_injected_fault_stops_only_its_node_and_loses_no_acknowledged_write()
    {
        using var cluster = new TestCluster(extra: Settings);
        cluster.StartAll();
        cluster.WaitUntilHealthy(Timeout);
        await using var store = await TestStore.ConnectAsync(cluster);
        await using var load = new WriteLoad(store, Writers);
        await using var reads = new ReadLoad(store, load, Readers);
        load.Start();
        reads.Start();
        load.WaitForMore(500);
        var pauses = new List<(string What, TimeSpan Pause)>();

        foreach ((string kind, DivergenceClass cause, DivergenceComponent component) in Kinds)
        {
            foreach (bool isLeader in (bool[])[false, true])
            {
                int leader = cluster.LeaderOf(Group);
                int node = isLeader ? leader : cluster.Nodes.First(n => n != leader);
                string what = $"drill {kind} on {(isLeader ? "the leader" : "a follower")}";
                load.WaitForMore(200);
                load.ResetGap();
                DivergenceReport report = RunDrill(cluster, node, kind, what, cause, component);
                load.WaitForMore(200);
                output.WriteLine(
                    string.Create(
                        CultureInfo.InvariantCulture,
                        $"{what}, node {node}: {report.Detection.Kind} during {report.Detection.Phase}, "
                            + $"writes paused for {load.LongestGap.TotalMilliseconds:0} ms"
                    )
                );
                pauses.Add((what, load.LongestGap));
                DivergedNode.Rebuild(cluster, node);
                AssertOnlyTheReportIsKept(cluster, node);
            }
        }

        Assert.All(pauses, p =>
            Assert.True(
                p.Pause <= LongestPause,
                string.Create(CultureInfo.InvariantCulture, $"{p.What}: writes paused for {p.Pause.TotalMilliseconds:0} ms")
            )
        );
        await reads.StopAsync();
        await load.StopAsync();
        await load.VerifyAsync(store);
        await cluster.AssertStatesAreEqualAsync();
    }

    private static DivergenceReport RunDrill(
        TestCluster cluster,
        int node,
        string kind,
        string what,
        DivergenceClass cause,
        DivergenceComponent component
    )
    {
        ProcessResult drill = cluster.Run("admin", "drill", $"{node}", kind);
        drill.AssertSucceeded();
        if (kind is "cache" or "disk")
        {
            // Requests a verification at once; another test covers the background scrub. The halt may interrupt the reply.
            int left = MaxDrills;
            while (cluster[node].IsRunning && cluster.Run("admin", "verify", $"{node}").ExitCode == 0)
            {
                // Clients had overwritten the record, or the cache had evicted it, before the verification.
                Assert.True(--left > 0, $"{what}: {MaxDrills} times nothing was found.\n{cluster.Logs()}");
                ProcessResult again = cluster.Run("admin", "drill", $"{node}", kind);
                drill = again.ExitCode == 0 ? again : drill;
            }
        }

        DivergenceReport report = DivergedNode.WaitForHalt(cluster, node, what, cause, component);
        Assert.Equal(Group, report.Group);
        Assert.Equal(cluster.Nodes.Order(), report.Nodes.Select(n => n.Node));
        Assert.Equal(0, report.Checks.OtherReplicasAffected);
        Assert.All(report.Nodes, n => Assert.Equal(report.Build, n.Build));
        if (kind == "protocol")
        {
            Assert.Equal(nameof(Invariant.OneLeaderPerTerm), report.Detection.Rule);
            return report;
        }

        ReportedDifference key = report.Keys[0];
        Assert.All(report.Keys, k => Assert.True(k.Own?.Value is null && k.Expected?.Value is null, what));
        if (kind is "cache" or "disk")
        {
            Assert.EndsWith($" {key.Key}.", drill.Output.TrimEnd(), StringComparison.Ordinal);
        }
        else
        {
            Assert.Contains(key.Key, report.Command!.Keys);
        }

        Assert.NotEmpty(report.Buckets);
        Assert.NotEmpty(report.Digests);
        if (kind == "disk")
        {
            ReportedBucket bucket = Assert.Single(report.Buckets);
            Assert.True(bucket.Own is not null && bucket.Expected is not null && bucket.Own != bucket.Expected, what);
        }

        if (kind == "command")
        {
            Assert.Equal(DivergenceVerdict.Minority, report.Verdict);
            Assert.True(report.Checks.SameEntryBytesOnPeers, what);
            Assert.False(report.Digests.Single(d => d.Node == node).AgreesWithMajority!.Value, what);
        }

        return report;
    }

    private static void AssertOnlyTheReportIsKept(TestCluster cluster, int node)
    {
        string kept = Assert.Single(Directory.GetDirectories(Path.Combine(cluster.DataOf(node), DivergedData.FolderName)));

        // Files beyond the size limit are deleted when the node has its data again.
        string[] files = Eventually.Holds(
            () => Directory.GetFiles(kept, "*", SearchOption.AllDirectories),
            f => f.Length == 1,
            Timeout,
            cluster.Logs
        );
        Assert.Equal(DivergenceReportFile.FileName, Path.GetFileName(files[0]));
    }
}
