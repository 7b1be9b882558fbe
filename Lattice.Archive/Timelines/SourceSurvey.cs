using Lattice.Archive.Format;
using Lattice.Core.Histories;

namespace Lattice.Archive.Timelines;

/// <summary>The timelines of an archive, as a standby sees them.</summary>
/// <param name="NextNumber">While no header has this number, no other timeline has begun, and the target has no further seal.</param>
/// <param name="Current">The timeline that the primary writes, or wrote last; null if none has a segment.</param>
public sealed record SourceSurvey(int NextNumber, IReadOnlyList<Timeline> Timelines, Timeline? Current)
{
    // An idle cluster adds a segment each minute.
    private static readonly TimeSpan LongestIdleness = TimeSpan.FromSeconds(90);

    /// <summary>A timeline that another history has written as long as the <see cref="Current"/> one; null: none.</summary>
    public Timeline? Rival { get; private init; }

    /// <summary>The seal after which no cluster has written to the target; null if there is none.</summary>
    public TimelineHeader? Seal => Later.LastOrDefault(header => header.Promotion is not null);

    /// <summary>Whether the primary may be about to leave the <see cref="Current"/> timeline.</summary>
    public bool IsCurrentReplaced => Later.Any(header => header.Replaces == Current?.Number);

    private IEnumerable<TimelineHeader> Later =>
        Timelines.Where(timeline => timeline.Number > (Current?.Number ?? 0)).Select(timeline => timeline.Header);

    public static async Task<SourceSurvey> TakeAsync(ArchiveRoot root)
    {
        int next = await root.NextNumberAsync();
        List<Timeline> timelines = await root.ListAsync(damaged: static _ => { });
        List<TimelineRange> ranges = await TimelineRange.OfAllAsync(timelines);
        if (!ranges.Exists(range => range.HasSegments))
        {
            return new SourceSurvey(next, timelines, Current: null);
        }

        TimelineRange[] written = FindWritten(ranges);
        return new SourceSurvey(next, timelines, written[0].Timeline)
        {
            Rival = Array.Find(written, other => AreRivals(written[0], other))?.Timeline,
        };
    }

    /// <summary>Whether the target knows that a history has ended.</summary>
    public bool Ends(ulong history) => Timelines.Any(timeline => timeline.Header.History?.Ends(history) == true);

    /// <summary>
    /// Returns the timelines that may be written, that of the primary first. A restored cluster that has begun while another one was still
    /// written is a copy. A majority that has gone on comes before a forced election, until the operator stops it. Other timelines that
    /// overlap are those of nodes which had not yet noticed the end of their history.
    /// </summary>
    private static TimelineRange[] FindWritten(List<TimelineRange> ranges)
    {
        Timeline[] all = [.. ranges.Select(range => range.Timeline)];
        TimelineRange[] latest = TimelineSelection.Current(ranges);

        // An idle rival may have added nothing since the last timeline has begun.
        TimelineRange[] current =
        [
            .. latest.Union(ranges.Where(range => range.HasSegments && !range.IsReplacedBy(ranges) && AreRivals(range, latest[^1]))),
        ];
        return
        [
            .. from range in current
            let history = range.Timeline.Header.History
            where !Array.Exists(current, other => AreRivals(range, other) && range.ToMs < Moment.Before(other.ToMs ?? 0, LongestIdleness))
            orderby Array.Exists(all, other => HasEnded(history, other.Header.History)), Array.Exists(current, other =>
                other.Timeline.Header.History?.HasOutlasted(history) == true
            ), Lineage.Of(range.Timeline, all)[^1].Number, range.Timeline.Number descending
            select range,
        ];
    }

    /// <summary>A promotion ends a forced election that did not know of it.</summary>
    private static bool AreRivals(TimelineRange first, TimelineRange second) =>
        (first.Timeline.Header.History, second.Timeline.Header.History) is ({ } one, { } other)
        && TimelineSelection.IsForcedWithout(first, second)
        && TimelineSelection.IsForcedWithout(second, first)
        && !one.HasTakenOverFrom(other)
        && !other.HasTakenOverFrom(one);

    private static bool HasEnded(History? history, History? other) =>
        history is not null && other?.Since(history.Id)?.All(branch => !branch.IsRestore) == true;
}
