using Lattice.Archive.Format;
using Lattice.Core.Histories;

namespace Lattice.Archive.Timelines;

/// <summary>The timelines of an archive, as a standby sees them.</summary>
/// <param name="NextNumber">While no header has this number, no other timeline has begun, and the target has no further seal.</param>
/// <param name="Current">The timeline that the primary writes, or wrote last; null if none has a segment.</param>
public sealed record SourceSurvey(int NextNumber, IReadOnlyList<Timeline> Timelines, Timeline? Current)
{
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
        return new SourceSurvey(next, timelines, ranges.Exists(range => range.HasSegments) ? FindCurrent(ranges) : null);
    }

    /// <summary>Whether the target knows that a history has ended.</summary>
    public bool Ends(ulong history) => Timelines.Any(timeline => timeline.Header.History?.Ends(history) == true);

    /// <summary>
    /// A restored cluster that has begun while another one was still written is a copy. Other timelines that overlap are those of nodes
    /// which had not yet noticed the end of their history.
    /// </summary>
    private static Timeline FindCurrent(List<TimelineRange> ranges)
    {
        Timeline[] all = [.. ranges.Select(range => range.Timeline)];
        return TimelineSelection
            .Current(ranges)
            .Select(range => range.Timeline)
            .OrderBy(timeline => Array.Exists(all, other => HasEnded(timeline.Header.History, other.Header.History)))
            .ThenBy(timeline => Lineage.Of(timeline, all)[^1].Number)
            .ThenByDescending(timeline => timeline.Number)
            .First();
    }

    private static bool HasEnded(History? history, History? other) =>
        history is not null && other?.Since(history.Id)?.All(branch => !branch.IsRestore) == true;
}
