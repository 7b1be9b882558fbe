using Lattice.Archive.Format;
using Lattice.Archive.Timelines;

namespace Lattice.Cluster.Tests.Archiving;

public sealed class RetentionTests : IDisposable
{
    private const ulong Day = 86_400_000;

    private readonly TestFolder _target = new();

    private ArchiveRoot Root => ArchivedNodes.RootOf(_target.Path, keyFile: "");

    public void Dispose() => _target.Dispose();

    [Fact]
    public async Task Only_what_no_kept_moment_needs_is_deleted()
    {
        await WriteAsync(1, firstDay: 1, lastDay: 3);
        Timeline own = await WriteAsync(2, firstDay: 4, lastDay: 10);
        await own.AddPartAsync(new SnapshotName(9 * Day + 1, 0), 0, "of an interrupted snapshot"u8);

        Assert.Empty(await Retention.ApplyAsync(Root, own, 10 * Day + Day / 2, TimeSpan.FromDays(3)));

        TimelineRange kept = Assert.Single(await ArchivedNodes.RangesOfAsync(_target.Path, ""));
        Assert.Equal((2, 7 * Day, 10 * Day), (kept.Timeline.Number, kept.FromMs, kept.ToMs));
        Assert.Equal(1 + (4 * 3), Directory.GetFiles(_target.Path, "*", SearchOption.AllDirectories).Length);
    }

    [Fact]
    public async Task Clocks_that_jump_ahead_leave_a_snapshot_for_each_kept_day()
    {
        Timeline own = await WriteAsync(1, firstDay: 1, lastDay: 10);

        await Retention.ApplyAsync(Root, own, 1000 * Day, TimeSpan.FromDays(3));

        Assert.Equal(7 * Day, (await TimelineRange.OfAsync(own)).FromMs);
    }

    [Fact]
    public async Task The_timeline_of_a_running_copy_is_reported_kept_and_never_chosen_by_chance()
    {
        Timeline original = await WriteAsync(1, firstDay: 1, lastDay: 10);
        Timeline copy = await WriteAsync(2, firstDay: 8, lastDay: 10);

        Assert.Equal([1], await Retention.ApplyAsync(Root, copy, 10 * Day, TimeSpan.FromDays(1)));
        Assert.Equal([2], await Retention.ApplyAsync(Root, original, 10 * Day, TimeSpan.FromDays(14)));

        TimelineRange[] ranges = await ArchivedNodes.RangesOfAsync(_target.Path, "");
        Assert.Equal(1, TimelineRange.Choose(ranges, Day).Number);
        Assert.Contains(
            "--timeline",
            Assert.Throws<ArchiveException>(() => TimelineRange.Choose(ranges, 10 * Day)).Message,
            StringComparison.Ordinal
        );
    }

    /// <summary>Writes a snapshot of one part and a segment for each day. The segments lie in several folders.</summary>
    private async Task<Timeline> WriteAsync(int number, ulong firstDay, ulong lastDay)
    {
        var header = new TimelineHeader((ulong)number, 1, "test", firstDay * Day, IsEncrypted: false, TimelineCause.Restore, 0);
        Timeline timeline = (await Root.BeginAsync(number, header))!;
        for (ulong day = firstDay; day <= lastDay; day++)
        {
            var snapshot = new SnapshotName(day * Day, (long)day * 400);
            await timeline.AddPartAsync(snapshot, 0, "state"u8);
            await timeline.CompleteAsync(snapshot, new SnapshotManifest(1, 5, 0));
            await timeline.AppendAsync(
                new Segment
                {
                    Number = snapshot.FirstSegment,
                    CompleteMs = day * Day,
                    Incarnations = [],
                    Ends = System.Collections.Immutable.ImmutableSortedDictionary<uint, Core.Consensus.LogPosition>.Empty,
                }
            );
        }

        return timeline;
    }
}
