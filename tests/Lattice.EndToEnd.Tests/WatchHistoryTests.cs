using System.Collections.Concurrent;
using System.Globalization;
using Lattice.Client;
using Lattice.EndToEnd.Tests.Harness;
using Xunit.Abstractions;

namespace Lattice.EndToEnd.Tests;

/// <summary>Watches and backups of transactions over groups, compared with what the writers were told.</summary>
[Full(Part.Failover)]
public sealed class WatchHistoryTests(ITestOutputHelper output)
{
    private static readonly TimeSpan Timeout = TimeSpan.FromMinutes(2);
    private static readonly KeyRange Watched = KeyRange.Prefix(TransferLoad.Prefix);

    [Fact]
    public async Task A_watch_equals_the_history_after_ten_killed_leaders_a_split_a_restored_node_and_a_pause()
    {
        using var cluster = new TestCluster(shards: 1);
        cluster.StartAll();
        cluster.WaitUntilHealthy();
        await using var store = await TestStore.ConnectAsync(cluster);
        await using var watcher = await TestStore.ConnectAsync(cluster);
        WatchToken start = await watcher.Client.GetWatchTokenAsync(Watched);
        using var end = new CancellationTokenSource();
        var resume = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        ConcurrentQueue<Change>[] streams = [new(), new()];
        Task[] readers = [ReadAsync(streams[0], Task.CompletedTask), ReadAsync(streams[1], resume.Task)];
        var load = new TransferLoad(store.Client, writers: 4);
        string backup = Path.Combine(cluster.Root, "node.tar.gz");
        cluster.Run("backup", "1", backup).AssertSucceeded();
        cluster.Run("admin", "split", "1").AssertSucceeded();
        for (uint kill = 0; kill < 10; kill++)
        {
            int leader = cluster.KillLeader(1 + (kill % 2));
            load.WaitForMore(600);
            cluster.Start(leader);
            cluster.WaitUntilHealthy(Timeout);
        }

        // The restored node gets the history with snapshots, and then serves the paused reader.
        cluster[1].Kill();
        cluster.Run("restore", "1", backup).AssertSucceeded();
        cluster.Run("admin", "compact-log", "2", "100").AssertSucceeded();
        cluster.Run("admin", "compact-log", "3", "100").AssertSucceeded();
        cluster.Start(1);
        cluster.WaitUntilHealthy(Timeout);
        cluster.Run("admin", "transfer-leadership", "1").AssertSucceeded();
        resume.SetResult();
        await load.StopAsync();

        Eventually.Holds(() => streams.Min(s => s.Count), count => count >= load.History.Count || readers.Any(r => r.IsCompleted), Timeout);
        await end.CancelAsync();
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => Task.WhenAll(readers));
        Assert.All(streams, stream =>
            Assert.Equal(
                load.History.OrderBy(write => write.Key, StringComparer.Ordinal),
                stream
                    .OrderBy(change => change.KeyText, StringComparer.Ordinal)
                    .Select(change => (change.KeyText, change.Revision, change.Record?.Text))
            )
        );
        output.WriteLine($"{load.History.Count} changes");

        async Task ReadAsync(ConcurrentQueue<Change> stream, Task pause)
        {
            await foreach (Change change in watcher.Client.WatchAsync(Watched, start, cancellation: end.Token))
            {
                stream.Enqueue(change);
                await pause;
            }
        }
    }

    [Theory]
    [InlineData("1")]
    [InlineData("--cluster")]
    public async Task A_backup_has_each_transaction_over_groups_whole_or_not_at_all(string source)
    {
        using var cluster = new TestCluster(shards: 4);
        cluster.StartAll();
        cluster.WaitUntilHealthy();
        string backup = Path.Combine(cluster.Root, "backup.tar.gz");
        await using (var store = await TestStore.ConnectAsync(cluster))
        {
            var load = new TransferLoad(store.Client, writers: 32);
            load.WaitForMore(3_000);
            ProcessResult taken = cluster.Run("backup", source, backup);
            taken.AssertSucceeded();
            Assert.DoesNotContain("in part", taken.Errors, StringComparison.Ordinal);
            await load.StopAsync();
        }

        cluster.Nodes.ToList().ForEach(node => cluster[node].Kill());
        foreach (int node in cluster.Nodes)
        {
            Directory.Delete(cluster.DataOf(node), recursive: true);
            cluster.Run("restore", $"{node}", backup, "--force").AssertSucceeded();
        }

        cluster.StartAll();
        cluster.WaitUntilHealthy();
        await using var restored = await TestStore.ConnectAsync(cluster);
        Assert.Equal((await ReadAsync("from-")).Select(units => -units), await ReadAsync("to-"));
        Assert.InRange((await ReadAsync("to-")).Sum(), 1_000, long.MaxValue);

        ValueTask<long[]> ReadAsync(string name) =>
            restored
                .Client.ScanPrefixAsync(TransferLoad.Prefix + name)
                .Select(found => long.Parse(found.Record.Text, CultureInfo.InvariantCulture))
                .ToArrayAsync();
    }
}
