using Lattice.Archive.Format;
using Lattice.Archive.Timelines;
using Lattice.Core.Maintenance;
using Lattice.Grains.Requests;
using Microsoft.Extensions.DependencyInjection;
using static Lattice.Cluster.Tests.Archiving.ArchivedNodes;

namespace Lattice.Cluster.Tests.Archiving;

/// <summary>The archive of a running node. The simulation of whole nodes has failovers and moves.</summary>
public sealed class ArchiverTests
{
    [Fact]
    [Full(Part.Archive)]
    public async Task Moments_are_restored_over_a_change_of_the_key_an_absent_target_and_a_restore()
    {
        await using ArchivedNodes nodes = await StartAsync();
        await nodes.Client.PutAsync("k/a", "secret-1");
        ulong lease = await nodes.Client.GrantLeaseAsync(TimeSpan.FromHours(1));
        await nodes.Client.ExecuteAsync(new Command([], [Operation.PutWithLease("k/lock"u8.ToArray(), "held"u8.ToArray(), lease)]));
        ulong first = await MarkAsync();
        byte[] backup = await nodes.Cluster.BackUpAsync();
        await File.WriteAllTextAsync(nodes.KeyFile + ".new", NewKey() + await File.ReadAllTextAsync(nodes.KeyFile));
        File.Move(nodes.KeyFile + ".new", nodes.KeyFile, overwrite: true);

        Directory.Move(nodes.Target, nodes.Target + ".away");
        await nodes.FillArchiverAsync();
        await nodes.Client.PutAsync("k/b", "secret-2");
        ulong away = await MarkAsync();
        await nodes.Client.DeleteAsync("k/a");
        await CompactAsync(nodes);
        Directory.Move(nodes.Target + ".away", nodes.Target);
        ulong deleted = await MarkAsync();
        await nodes.WaitForAsync(deleted);

        await nodes.Cluster.RestoreAsync(backup);
        await Eventually.HoldsAsync(() => nodes.State.NewestMs > 0, Deadline, "a new timeline");
        await nodes.Client.PutAsync("k/c", "secret-3");
        ulong restored = await MarkAsync();
        await nodes.WaitForAsync(restored);

        Assert.Equal(
            ["a=secret-1", "a=secret-1 b=secret-2", "b=secret-2", "a=secret-1 c=secret-3"],
            await Task.WhenAll(((ulong[])[first, away, deleted, restored]).Select(nodes.RestoreAsync))
        );
        Assert.Equal([TimelineCause.First, TimelineCause.Restore], await CausesAsync(nodes));
        await nodes.Cluster.StopAsync(1);
        Assert.DoesNotContain(Directory.GetFiles(nodes.Target, "*", SearchOption.AllDirectories), file =>
            File.ReadAllText(file).Contains("secret-", StringComparison.Ordinal)
        );
    }

    [Fact]
    [Full(Part.Archive)]
    public async Task Beyond_the_limit_of_the_log_the_archive_shows_a_gap_and_begins_again()
    {
        await using ArchivedNodes nodes = await StartAsync(encrypts: false, maxLogBytes: 1);
        await nodes.Client.PutAsync("k/a", "1");
        ulong before = await MarkAsync();
        await nodes.WaitForAsync(before);
        Directory.Move(nodes.Target, nodes.Target + ".away");
        await nodes.FillArchiverAsync();
        await nodes.Client.PutAsync("k/a", "2");
        ulong lost = await MarkAsync();
        await CompactAsync(nodes);
        Directory.Move(nodes.Target + ".away", nodes.Target);

        await nodes.WaitForAsync(lost);

        Assert.Equal([TimelineCause.First, TimelineCause.Gap], await CausesAsync(nodes));
        Assert.Equal(("a=1", "a=2"), (await nodes.RestoreAsync(before), await nodes.RestoreAsync(nodes.State.NewestMs)));
        ArchiveException refusal = await Assert.ThrowsAsync<ArchiveException>(() => nodes.RestoreAsync(lost));
        Assert.Contains("The last moment before it that can be restored", refusal.Message, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData(0)]
    [InlineData(2)]
    [Full(Part.Archive)]
    public async Task Segments_that_a_full_volume_has_left_empty_are_reported_and_followed_by_a_snapshot(int intactAtEnd)
    {
        const int Emptied = 6;
        await using ArchivedNodes nodes = await StartAsync(encrypts: false);
        string log = Path.Combine(nodes.Target, "000001/log/0000000");
        int intact = Directory.GetFiles(log).Length + 1;
        await Eventually.HoldsAsync(
            () => nodes.Client.PutAsync("k/a", "1"),
            _ => Directory.GetFiles(log).Length >= intact + Emptied + intactAtEnd,
            Deadline,
            "further segments"
        );
        await nodes.Cluster.StopAsync(1);
        foreach (string segment in Directory.GetFiles(log).Order(StringComparer.Ordinal).SkipLast(intactAtEnd).TakeLast(Emptied))
        {
            await File.WriteAllBytesAsync(segment, []);
        }

        await nodes.Cluster.StartAsync(1);
        await nodes.WaitForAsync(await MarkAsync());

        Assert.Equal("a=1", await nodes.RestoreAsync(nodes.State.NewestMs));
        Assert.Equal(intactAtEnd == 0 ? [TimelineCause.First, TimelineCause.Gap] : [TimelineCause.First], await CausesAsync(nodes));
        Assert.Contains("incomplete", nodes.State.Failures, StringComparison.Ordinal);
    }

    [Fact]
    [Full(Part.Archive)]
    public async Task A_second_cluster_leaves_the_target_of_the_first_alone_and_says_so()
    {
        await using ArchivedNodes first = await StartAsync();
        await using ArchivedNodes second = await StartAsync(target: first.Target);

        await Eventually.HoldsAsync(() => second.State.Failure is not null, Deadline, "the second cluster notices the first");

        Assert.Contains("archive of another cluster", second.State.Failure, StringComparison.Ordinal);
        Assert.Equal([TimelineCause.First], await CausesAsync(first));
        await second.Client.PutAsync("k/still", "served");
    }

    [Fact]
    [Full(Part.Archive)]
    public async Task A_node_without_the_key_does_not_continue_an_encrypted_archive()
    {
        await using ArchivedNodes nodes = await StartAsync();
        await nodes.Cluster.StopAsync(1);
        string[] objects = Directory.GetFiles(nodes.Target, "*", SearchOption.AllDirectories);

        nodes.Archive = nodes.Archive with { KeyFile = "" };
        await nodes.Cluster.StartAsync(1);
        await Eventually.HoldsAsync(() => nodes.State.Failure is not null, Deadline, "the refusal");

        Assert.Contains("has no [archive] key_file", nodes.State.Failure, StringComparison.Ordinal);
        Assert.Equal(objects, Directory.GetFiles(nodes.Target, "*", SearchOption.AllDirectories));
    }

    [Fact]
    [Full(Part.Archive)]
    public async Task What_a_grain_writes_at_its_deactivation_is_archived_before_its_application_ends()
    {
        await using ArchivedNodes nodes = await StartAsync();
        await nodes.Cluster.StopAsync(1);
        nodes.Archive = nodes.Archive with { Interval = TimeSpan.FromMinutes(1) };
        nodes.Cluster.ConfigureSilo = silo => silo.Services.AddLatticeClient(_ => { });
        await nodes.Cluster.StartAsync(1);
        await nodes.Cluster[1].Services.GetRequiredService<IGrainFactory>().GetGrain<IFarewellGrain>(0).ActivateAsync();
        await Eventually.HoldsAsync(() => nodes.State.NewestMs > 0, Deadline, "the archiver continues its timeline");

        await nodes.Cluster.StopAsync(1);

        (_, ulong latestMs) = TimelineSelection.Latest(await RangesOfAsync(nodes.Target, nodes.KeyFile));
        Assert.Equal("last=words", await nodes.RestoreAsync(latestMs));
    }

    private static Task<CompactedLog> CompactAsync(ArchivedNodes nodes) =>
        Task.Run(() => nodes.Cluster[1].Host.Administration.CompactLog(keep: 0));

    private static async Task<IEnumerable<TimelineCause>> CausesAsync(ArchivedNodes nodes) =>
        (await RangesOfAsync(nodes.Target, nodes.KeyFile)).Select(range => range.Timeline.Header.Cause);
}
