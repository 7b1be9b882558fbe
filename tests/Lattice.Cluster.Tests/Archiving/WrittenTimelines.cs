using System.Collections.Immutable;
using Lattice.Archive.Format;
using Lattice.Archive.Timelines;
using Lattice.Core.Consensus;
using Lattice.Core.Histories;

namespace Lattice.Cluster.Tests.Archiving;

/// <summary>An archive in a directory, whose timelines have the right names and times but no records.</summary>
internal sealed class WrittenTimelines : IDisposable
{
    public const ulong Day = 86_400_000;

    private readonly TestFolder _target = new();

    public ArchiveRoot Root => ArchivedNodes.RootOf(_target.Path, keyFile: "");

    public string[] Objects =>
        [.. Directory.GetFiles(_target.Path, "*", SearchOption.AllDirectories).Select(file => Path.GetRelativePath(_target.Path, file))];

    public static ulong[] Days(int first, int last) => [.. Enumerable.Range(first, last - first + 1).Select(day => (ulong)day)];

    public string PathOf(string name) => _target.File(name);

    public void Dispose() => _target.Dispose();

    public Task<TimelineRange[]> RangesAsync() => ArchivedNodes.RangesOfAsync(_target.Path, keyFile: "");

    /// <summary>Writes a snapshot of one part at the start of each day, and a segment at its start and at its noon.</summary>
    public async Task<Timeline> WriteAsync(int number, ulong[] days, TimelineCause cause = TimelineCause.Restore, History? history = null)
    {
        int replaces = cause is TimelineCause.Restore or TimelineCause.First ? 0 : number - 1;
        var header = new TimelineHeader((ulong)number, 1, "test", days[0] * Day, IsEncrypted: false, cause, replaces, history);
        Timeline timeline = (await Root.BeginAsync(number, header))!;

        // So the segments lie in two folders.
        long next = 994;
        foreach (ulong day in days)
        {
            var snapshot = new SnapshotName(day * Day, next);
            await timeline.AddPartAsync(snapshot, 0, "state"u8);
            await timeline.CompleteAsync(snapshot, new SnapshotManifest(1, 5, 0));
            await timeline.AppendAsync(SegmentOf(next++, day * Day));
            await timeline.AppendAsync(SegmentOf(next++, (day * Day) + (Day / 2)));
        }

        return timeline;
    }

    private static Segment SegmentOf(long number, ulong completeMs) =>
        new()
        {
            Number = number,
            CompleteMs = completeMs,
            Incarnations = [],
            Ends = ImmutableSortedDictionary<uint, LogPosition>.Empty,
        };
}
