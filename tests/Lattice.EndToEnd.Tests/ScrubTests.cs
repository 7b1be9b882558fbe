using Lattice.Core.Divergences;
using Lattice.Core.Reports;
using Lattice.EndToEnd.Tests.Harness;

namespace Lattice.EndToEnd.Tests;

/// <summary>
/// The scrub also checks data that clients do not use: a node with corrupt data stops, reports the cause, and is restored.
/// </summary>
[Full(Part.Verification)]
public sealed class ScrubTests
{
    private static readonly TimeSpan RoundTimeout = TimeSpan.FromSeconds(60);

    [Fact]
    public void A_corrupted_cached_record_is_found_without_any_access()
    {
        using var cluster = new TestCluster(extra: "[verification]\nallow_drills = true\n");
        cluster.StartAll();
        cluster.WaitUntilHealthy();
        for (int i = 0; i < 50; i++)
        {
            cluster.Run("put", $"key-{i}", $"value-{i}").AssertSucceeded();
        }

        int node = cluster.Follower();
        cluster.Run("admin", "drill", $"{node}", "cache").AssertSucceeded();

        AssertHalts(
            cluster,
            node,
            "a bit of a cached record flips, and nobody touches it",
            DivergenceClass.CacheIncoherence,
            DivergenceComponent.RecordCache
        );
        DivergedNode.Rebuild(cluster, node);
        Assert.Equal("value-7", cluster.Run("get", "key-7").Output);
    }

    [Fact]
    public void An_operator_can_verify_a_node_at_once()
    {
        using var cluster = new TestCluster(extra: "[verification]\nallow_drills = true\nscrub_mb_per_second = 0\n");
        cluster.StartAll();
        cluster.WaitUntilHealthy();
        for (int i = 0; i < 50; i++)
        {
            cluster.Run("put", $"key-{i}", $"value-{i}").AssertSucceeded();
        }

        int node = cluster.LeaderOf();
        foreach (int sound in cluster.Nodes)
        {
            ProcessResult result = cluster.Run("admin", "verify", $"{sound}");
            Assert.True(result.ExitCode == 0 && result.Output.Contains("has correct data", StringComparison.Ordinal), result.ToString());
        }

        cluster.Run("admin", "drill", $"{node}", "disk").AssertSucceeded();
        ProcessResult found = cluster.Run("admin", "verify", $"{node}");

        Assert.True(found.ExitCode is 1 or 2 && !found.Output.Contains("has correct data", StringComparison.Ordinal), found.ToString());
        AssertHalts(
            cluster,
            node,
            "a bit of a stored record flips, and an operator has the node verified",
            DivergenceClass.DiskCorruption,
            DivergenceComponent.StateStore
        );
        DivergedNode.Rebuild(cluster, node);
        Assert.Equal("value-7", cluster.Run("get", "key-7").Output);
    }

    [Fact]
    public void A_snapshot_file_corrupted_on_disk_is_found()
    {
        using var cluster = new TestCluster(extra: "[storage]\nsnapshot_interval = 100\nmax_wal_size_mb = 1\n");
        cluster.StartAll();
        cluster.WaitUntilHealthy();
        int node = cluster.Follower();
        string folder = Path.Combine(cluster.DataOf(node), "snapshots");
        string file = Eventually.Holds(
            () =>
            {
                // A busy machine needs several rounds for enough writes.
                cluster.Run("benchmark", "3", "--clients", "16").AssertSucceeded();
                return Directory.GetFiles(folder, "snapshot-*.snap").Order(StringComparer.Ordinal).LastOrDefault();
            },
            f => f is not null,
            RoundTimeout
        )!;
        byte[] content = File.ReadAllBytes(file);
        content[content.Length / 2] ^= 1;
        File.WriteAllBytes(file, content);

        // The fault concerns the whole node, not one of its groups.
        Assert.Null(
            AssertHalts(
                cluster,
                node,
                "a byte of a snapshot file changes",
                DivergenceClass.DiskCorruption,
                DivergenceComponent.Snapshot
            ).Group
        );
        DivergedNode.Rebuild(cluster, node);
    }

    [Fact]
    public void A_sealed_log_segment_corrupted_on_disk_is_found()
    {
        using var cluster = new TestCluster(extra: "[storage]\nmax_wal_size_mb = 8\n");
        cluster.StartAll();
        cluster.WaitUntilHealthy();
        int node = cluster.Follower();
        string folder = Path.Combine(cluster.DataOf(node), "wal");
        // The log deletes segments once the state is durable, so the corrupted one may disappear before it is checked.
        string? corrupted = null;
        Eventually.Holds(
            () =>
            {
                if (cluster[node].IsRunning && !File.Exists(corrupted))
                {
                    corrupted = NewestSealedSegment(cluster, folder);
                    try
                    {
                        FlipBit(corrupted);
                    }
                    catch (FileNotFoundException)
                    {
                        // Deleted meanwhile.
                    }
                }

                return cluster[node].IsRunning;
            },
            running => !running,
            TimeSpan.FromMinutes(3),
            cluster.Logs
        );
        Assert.Null(
            AssertHalts(
                cluster,
                node,
                "a byte of a sealed segment of the log changes",
                DivergenceClass.DiskCorruption,
                DivergenceComponent.Log
            ).Group
        );
        DivergedNode.RebuildFromSnapshot(cluster, node);

        cluster[node].Terminate();
        File.WriteAllText(Path.Combine(cluster.DataOf(node), "state", "CURRENT"), "damaged");
        ProcessResult refused = cluster.Run("start", $"{node}", cluster.ConfigurationOf(node));
        Assert.True(
            refused.ExitCode == DivergedNode.ExitCode && refused.Errors.Contains("clear-divergence", StringComparison.Ordinal),
            refused.ToString()
        );
        DivergedNode.RebuildFromSnapshot(cluster, node);
    }

    [Fact]
    public void A_flipped_bit_in_a_file_of_the_state_is_found()
    {
        using var cluster = new TestCluster();
        cluster.StartAll();
        cluster.WaitUntilHealthy();
        int node = cluster.Follower();
        cluster.Run("benchmark", "3", "--clients", "16").AssertSucceeded();
        cluster[node].Terminate();
        FlipBit(Directory.GetFiles(Path.Combine(cluster.DataOf(node), "state"), "*.sst").MaxBy(file => new FileInfo(file).Length)!);
        cluster.Start(node);
        Assert.Equal(
            DivergenceKind.StateFile,
            AssertHalts(
                cluster,
                node,
                "a bit of a file of the state flips",
                DivergenceClass.DiskCorruption,
                DivergenceComponent.StateStore
            ).Detection.Kind
        );
        DivergedNode.Rebuild(cluster, node);
    }

    private static string NewestSealedSegment(TestCluster cluster, string folder)
    {
        for (; ; )
        {
            string[] segments = [.. Directory.GetFiles(folder, "*.wal").Order(StringComparer.Ordinal)];
            if (segments.Length > 2)
            {
                // The last one may be preallocated, and the one before it is in use.
                return segments[^3];
            }

            cluster.Run("benchmark", "3", "--clients", "16", "--value-size", "4096").AssertSucceeded();
        }
    }

    // The rows are early in the file.
    private static void FlipBit(string path)
    {
        using FileStream file = File.Open(path, FileMode.Open, FileAccess.ReadWrite, FileShare.ReadWrite);
        file.Position = file.Length / 4;
        int value = file.ReadByte();
        file.Position--;
        file.WriteByte((byte)(value ^ 1));
    }

    private static DivergenceReport AssertHalts(
        TestCluster cluster,
        int node,
        string what,
        DivergenceClass cause,
        DivergenceComponent component
    )
    {
        DivergenceReport report = DivergedNode.WaitForHalt(cluster, node, what, cause, component);
        cluster.Run("put", "while-it-is-down", "1").AssertSucceeded();
        return report;
    }
}
