using Lattice.Archive.Format;
using Lattice.Archive.Timelines;
using Lattice.Core.Histories;
using static Lattice.Cluster.Tests.Archiving.WrittenTimelines;

namespace Lattice.Cluster.Tests.Archiving;

public sealed class TimelineSelectionTests : IDisposable
{
    private readonly WrittenTimelines _archive = new();

    public void Dispose() => _archive.Dispose();

    [Fact]
    public async Task The_future_of_a_replaced_timeline_is_never_taken_for_the_present()
    {
        await _archive.WriteAsync(1, [1, 2, 9], TimelineCause.First);
        await _archive.WriteAsync(2, [3, 4], TimelineCause.Clock);
        TimelineRange[] ranges = await _archive.RangesAsync();

        Assert.Equal(1, (await TimelineSelection.AtAsync(ranges, 2 * Day)).Number);
        await AssertListsBothChoicesAsync(() => TimelineSelection.AtAsync(ranges, 4 * Day));
        await AssertListsBothChoicesAsync(() => TimelineSelection.AtAsync(ranges, 5 * Day));
        (Timeline timeline, ulong atMs) = TimelineSelection.Latest(ranges);
        Assert.Equal((2, (4 * Day) + (Day / 2)), (timeline.Number, atMs));
    }

    [Fact]
    public async Task The_past_of_a_timeline_whose_clocks_were_behind_is_not_taken_for_an_earlier_time()
    {
        await _archive.WriteAsync(1, Days(5, 9), TimelineCause.First);
        await _archive.WriteAsync(2, [1, 10], TimelineCause.Clock);
        TimelineRange[] ranges = await _archive.RangesAsync();

        await AssertListsBothChoicesAsync(() => TimelineSelection.AtAsync(ranges, 3 * Day));
        Assert.Equal(2, (await TimelineSelection.AtAsync(ranges, 10 * Day)).Number);
    }

    [Fact]
    public async Task A_standby_that_could_not_read_the_last_segments_does_not_shorten_the_timeline_that_it_closes()
    {
        Timeline timeline = await _archive.WriteAsync(1, [1, 2], TimelineCause.First);
        long last = (await timeline.FindLastAsync())!.Value;
        await timeline.AppendAsync(await timeline.ReadAsync(last - 2) with { Number = last + 1, Marks = SegmentMarks.Closed });

        Assert.Equal((2 * Day) + (Day / 2), TimelineSelection.Latest(await _archive.RangesAsync()).AtMs);
    }

    [Fact]
    public async Task No_clock_decides_between_two_forced_elections()
    {
        var first = new History(2, [], []);
        await _archive.WriteAsync(1, [1], history: BranchOff(3, isRestore: false));
        await _archive.WriteAsync(2, [5], history: BranchOff(5, isRestore: false));

        await AssertListsBothChoicesAsync(async () => TimelineSelection.Latest(await _archive.RangesAsync()));

        await _archive.WriteAsync(3, [9], history: BranchOff(7, isRestore: true));
        Assert.Equal(3, TimelineSelection.Latest(await _archive.RangesAsync()).Timeline.Number);

        History BranchOff(ulong id, bool isRestore) => first.Continue(new Branch(id, first.Id, 0, isRestore, [], [], [], []), []);
    }

    [Fact]
    public async Task The_timeline_of_a_copy_is_never_chosen_by_chance()
    {
        await _archive.WriteAsync(1, Days(1, 10), TimelineCause.First);
        await _archive.WriteAsync(2, [8]);
        TimelineRange[] ranges = await _archive.RangesAsync();

        Assert.Equal(1, (await TimelineSelection.AtAsync(ranges, Day)).Number);
        await AssertListsBothChoicesAsync(() => TimelineSelection.AtAsync(ranges, 8 * Day));
        await AssertListsBothChoicesAsync(() => Task.FromResult(TimelineSelection.Latest(ranges)));
        Assert.Equal([1, 2], TimelineSelection.Current(ranges).Select(range => range.Timeline.Number));
    }

    [Fact]
    public async Task The_latest_moment_is_never_one_of_an_abandoned_timeline()
    {
        await _archive.WriteAsync(1, Days(1, 3), TimelineCause.First);
        await _archive.WriteAsync(2, [4]);
        Assert.Equal(2, TimelineSelection.Latest(await _archive.RangesAsync()).Timeline.Number);

        Directory.Delete(_archive.PathOf("000002/snapshots"), recursive: true);
        TimelineRange[] ranges = await _archive.RangesAsync();

        Assert.Contains(
            "no complete snapshot",
            Assert.Throws<ArchiveException>(() => TimelineSelection.Latest(ranges)).Message,
            StringComparison.Ordinal
        );
    }

    [Fact]
    public async Task A_second_cluster_is_not_chosen_because_the_first_has_not_archived_the_moment_yet()
    {
        await _archive.WriteAsync(1, Days(1, 8), TimelineCause.First);
        await _archive.WriteAsync(2, [8, 9]);
        TimelineRange[] ranges = await _archive.RangesAsync();

        await AssertListsBothChoicesAsync(() => TimelineSelection.AtAsync(ranges, 9 * Day));
    }

    [Fact]
    public async Task A_moment_between_a_jump_of_the_clocks_and_their_correction_is_refused()
    {
        await _archive.WriteAsync(1, [1, 2, 9], TimelineCause.First);
        await _archive.WriteAsync(2, [4], TimelineCause.Clock);
        TimelineRange[] ranges = await _archive.RangesAsync();
        const ulong BeforeJump = (2 * Day) + (Day / 2);

        ArchiveException refusal = await Assert.ThrowsAsync<ArchiveException>(() => TimelineSelection.AtAsync(ranges, BeforeJump + 1));

        Assert.Contains($"The last certain moment before it is {Moment.Text(BeforeJump)}.", refusal.Message, StringComparison.Ordinal);
        Assert.Equal(1, (await TimelineSelection.AtAsync(ranges, BeforeJump)).Number);
        Assert.Equal(1, (await TimelineSelection.AtAsync([ranges[0]], 3 * Day)).Number);
    }

    private static async Task AssertListsBothChoicesAsync(Func<Task> choose) =>
        Assert.Matches(
            @"Choose with --timeline:\n  timeline 1 .*\n  timeline 2 ",
            (await Assert.ThrowsAsync<ArchiveException>(choose)).Message
        );
}
