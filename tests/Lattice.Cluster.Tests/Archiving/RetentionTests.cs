using Lattice.Archive.Format;
using Lattice.Archive.Timelines;
using static Lattice.Cluster.Tests.Archiving.WrittenTimelines;

namespace Lattice.Cluster.Tests.Archiving;

public sealed class RetentionTests : IDisposable
{
    private const ulong NoonOfDayTen = (10 * Day) + (Day / 2);

    private readonly WrittenTimelines _archive = new();

    public void Dispose() => _archive.Dispose();

    [Fact]
    public async Task Only_what_the_kept_days_and_one_more_do_not_need_is_deleted()
    {
        await _archive.WriteAsync(1, Days(1, 3));
        Timeline own = await _archive.WriteAsync(2, Days(4, 10), TimelineCause.Gap);
        await own.AddPartAsync(new SnapshotName((9 * Day) + 1, 0), 0, "of an interrupted snapshot"u8);

        Assert.Equal([6], await FirstDaysAfterCleanupAsync(own, NoonOfDayTen, keepDays: 3));

        // The header, and for each day a manifest, a part, a copy of the header and two segments.
        Assert.Equal(1 + (5 * 5), _archive.Objects.Length);
    }

    [Fact]
    public async Task Clocks_that_jump_ahead_leave_a_snapshot_for_each_kept_day()
    {
        await _archive.WriteAsync(1, Days(1, 8));
        Timeline own = await _archive.WriteAsync(2, [9, 10, 1000], TimelineCause.Gap);

        Assert.Equal([7, 9], await FirstDaysAfterCleanupAsync(own, 1000 * Day, keepDays: 3));
    }

    [Fact]
    public async Task The_future_of_a_replaced_timeline_does_not_age_its_past()
    {
        await _archive.WriteAsync(1, [5, 6, 7, 8, 400]);
        await _archive.WriteAsync(2, [9, 400], TimelineCause.Clock);
        Timeline own = await _archive.WriteAsync(3, [10], TimelineCause.Clock);

        Assert.Equal([6, 9, 10], await FirstDaysAfterCleanupAsync(own, NoonOfDayTen, keepDays: 3));
    }

    [Fact]
    public async Task A_copy_or_a_restored_cluster_never_deletes_the_history_that_it_came_from()
    {
        await _archive.WriteAsync(1, Days(1, 10));
        Timeline restored = await _archive.WriteAsync(2, Days(100, 104));

        Assert.Equal([1, 102], await FirstDaysAfterCleanupAsync(restored, 104 * Day, keepDays: 1));
    }

    [Theory]
    [InlineData(101, new[] { 100 })]
    [InlineData(103, new[] { 1, 100 })]
    public async Task The_timeline_from_before_a_restore_is_deleted_once_an_erasure_is_older_than_the_kept_days(ulong erased, int[] kept)
    {
        await _archive.WriteAsync(1, Days(1, 10));
        Timeline restored = await _archive.WriteAsync(2, Days(100, 104));

        await Retention.DeleteErasedAsync(
            restored,
            await _archive.Root.ListAsync(Assert.Fail),
            104 * Day,
            TimeSpan.FromDays(1),
            erased * Day
        );

        Assert.Equal(kept, await FirstDaysAfterCleanupAsync(restored, 104 * Day, keepDays: 30));
    }

    [Fact]
    public async Task A_damaged_snapshot_does_not_take_the_place_of_the_one_before_it()
    {
        Timeline own = await _archive.WriteAsync(1, Days(1, 10));
        Directory.Delete(_archive.PathOf($"000001/parts/{6 * Day:D15}"), recursive: true);

        Assert.Equal([5], await FirstDaysAfterCleanupAsync(own, NoonOfDayTen, keepDays: 3));
    }

    private async Task<List<int>> FirstDaysAfterCleanupAsync(Timeline own, ulong nowMs, int keepDays)
    {
        await Retention.ApplyAsync(own, await _archive.Root.ListAsync(Assert.Fail), nowMs, TimeSpan.FromDays(keepDays));
        return [.. (await _archive.RangesAsync()).Select(range => (int)(range.FromMs!.Value / Day))];
    }
}
