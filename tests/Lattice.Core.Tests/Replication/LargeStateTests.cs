using Lattice.Core.Maintenance;
using Lattice.Core.Storage;
using static Lattice.Core.Tests.Replication.SingleHost;

namespace Lattice.Core.Tests.Replication;

/// <summary>What a node does differently when its state is large. The tests lower the thresholds.</summary>
public sealed class LargeStateTests
{
    [Fact]
    public async Task The_scrub_finishes_a_check_for_which_the_start_has_no_time()
    {
        await using var node = new SingleHost();
        await node.StartAsync();
        await node.PutAsync(Enumerable.Range(0, 1000), 10_000);
        await node.StartAsync();
        Assert.Empty(node.Host.Scrub.UncheckedGroups);

        await node.StartAsync(options => options with { BootCheckTime = TimeSpan.Zero });

        Assert.Equal([1u], node.Host.Scrub.UncheckedGroups);
        Assert.NotNull(await node.GetAsync(999));
        node.Host.Administration.DemandScrub();
        await UntilAsync(() => node.Host.Scrub is { UncheckedGroups: [], Bytes: > 10_000_000 }, "the scrub has checked the group");
    }

    [Theory]
    [InlineData("checks its state", false)]
    [InlineData("checks its snapshot file", true)]
    [InlineData("loads its snapshot file", true)]
    public async Task A_long_start_can_be_cancelled_and_repeated(string step, bool isRestored)
    {
        await using var source = new SingleHost();
        await using var restored = new SingleHost();
        await source.StartAsync();
        await source.PutAsync(Enumerable.Range(0, 500), 10_000);
        Directory.CreateDirectory(restored.Folder.File("snapshots"));
        File.Copy(source.Host.Administration.WriteSnapshot(_ => { })!.Path, restored.Folder.File("snapshots/latest.snap"));
        SingleHost node = isRestored ? restored : source;

        node.Progress = (doing, bytes) => new CancellationToken(doing == step && bytes > 3_000_000).ThrowIfCancellationRequested();
        await Assert.ThrowsAsync<OperationCanceledException>(() => node.StartAsync());

        node.Progress = null;
        await node.StartAsync();
        Assert.NotNull(await node.GetAsync(499));
    }

    [Fact]
    public async Task A_large_node_keeps_one_automatic_snapshot_file_and_those_of_operators()
    {
        await using var node = new SingleHost();
        await node.StartAsync(options => options with { SnapshotInterval = 5, KeepSnapshots = 1000 });
        WrittenSnapshot requested = node.Host.Administration.WriteSnapshot(_ => { })!;
        await Eventually.HoldsAsync(WriteAndListAsync, files => files.Length >= 3, SingleHost.Timeout, "there are two automatic files");

        await node.StartAsync(options => options with { SnapshotInterval = 5, KeepSnapshots = 1000, LargeStateBytes = 0 });

        await Eventually.HoldsAsync(WriteAndListAsync, files => files.Length == 2, SingleHost.Timeout, "one automatic file is left");
        Assert.True(File.Exists(requested.Path));
        Assert.True(File.Exists(node.Folder.File("snapshots/latest.snap")));

        async Task<string[]> WriteAndListAsync()
        {
            await node.PutAsync(Enumerable.Range(0, 10), 10_000);
            return Directory.GetFiles(node.Folder.File("snapshots"), "snapshot-*.snap");
        }
    }

    [Theory]
    [InlineData(10_000)]
    [InlineData(100_000)]
    public async Task The_space_of_scattered_deletions_returns_without_further_writes(int valueBytes)
    {
        const int Bytes = 40_000_000;
        await using var node = new SingleHost();
        await node.StartAsync();
        await node.PutAsync(Enumerable.Range(0, Bytes / valueBytes), valueBytes);
        node.Host.Administration.CompactLog(0);

        await node.DeleteAsync(Enumerable.Range(0, Bytes / valueBytes).Where(i => i % 20 < 9));

        var state = new DirectoryInfo(node.Folder.File("state"));
        await UntilAsync(() => state.GetFiles().Where(file => file.Exists).Sum(file => file.Length) < 0.7 * Bytes, "the state has shrunk");
        Assert.Equal(valueBytes, (await node.GetAsync(19))!.Value.Length);
    }

    [Fact]
    public async Task A_quiet_node_flushes_the_deletions_of_many_small_records_so_that_scans_no_longer_step_over_them()
    {
        IEnumerable<int> keys = Enumerable.Range(0, 50_000);
        await using var node = new SingleHost();
        await node.StartAsync();
        await node.PutAsync(keys, 1);
        node.Host.Administration.CompactLog(0);
        long withRecords = TableBytes();

        await node.DeleteAsync(keys);

        Assert.InRange(withRecords, 1_000_000, long.MaxValue);
        await UntilAsync(() => TableBytes() < withRecords / 10, "the records and their deletions are gone");

        long TableBytes() =>
            new DirectoryInfo(node.Folder.File("state")).GetFiles("*.sst").Where(file => file.Exists).Sum(file => file.Length);
    }

    [Fact]
    public async Task The_space_of_deletions_returns_although_the_node_stopped_before_their_compaction()
    {
        const int Bytes = 40_000_000;
        const int ValueBytes = 20_000;
        await using var node = new SingleHost();
        await node.StartAsync();
        await node.PutAsync(Enumerable.Range(0, Bytes / ValueBytes), ValueBytes);
        node.Host.Administration.CompactLog(0);

        // The compaction waits for older snapshots, such as that of a backup.
        IStateSnapshot backup = node.Engine.Snapshot();
        await node.DeleteAsync(Enumerable.Range(0, Bytes / ValueBytes).Where(i => i % 20 < 9));
        node.Host.Administration.CompactLog(0);
        await UntilAsync(() => File.Exists(node.Folder.File("unfreed")), "the node has noticed the deletions");
        await node.StopAsync(beforeEngine: backup);
        Assert.True(StateBytes() > Bytes);
        await node.StartAsync();

        await UntilAsync(() => StateBytes() < 0.7 * Bytes, "the state has shrunk");

        long StateBytes() => new DirectoryInfo(node.Folder.File("state")).GetFiles().Where(file => file.Exists).Sum(file => file.Length);
    }
}
