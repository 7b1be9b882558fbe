using Lattice.Archive.Format;

namespace Lattice.Archive.Timelines;

/// <summary>The moments that a timeline can restore, if its objects are intact. <see cref="TimelineInventory"/> looks for them.</summary>
/// <param name="FromMs">Time of its oldest snapshot; null if it has none.</param>
/// <param name="ToMs">Its newest moment; null if it has no segment, or the last one cannot be read.</param>
/// <param name="Damage">Why the last segment cannot be read; null if it can.</param>
public sealed record TimelineRange(Timeline Timeline, ulong? FromMs, ulong? ToMs, string? Damage)
{
    public bool IsRestorable => FromMs <= ToMs;

    /// <summary>False if its writer failed at its beginning, or its objects were deleted.</summary>
    public bool HasSegments => ToMs is not null || Damage is not null;

    internal static async Task<TimelineRange> OfAsync(Timeline timeline)
    {
        ulong? from = await timeline.ListSnapshotsAsync() is [var oldest, ..] ? oldest.TakenMs : null;
        try
        {
            return new TimelineRange(timeline, from, await timeline.FindEndAsync(), Damage: null);
        }
        catch (ArchiveException e)
        {
            return new TimelineRange(timeline, from, ToMs: null, e.Message);
        }
    }

    public static async Task<List<TimelineRange>> OfAllAsync(IEnumerable<Timeline> timelines)
    {
        var ranges = new List<TimelineRange>();
        foreach (Timeline timeline in timelines)
        {
            ranges.Add(await OfAsync(timeline));
        }

        return ranges;
    }

    internal bool Contains(ulong atMs) => FromMs <= atMs && atMs <= ToMs;

    /// <summary>Whether its cluster has left it for one of these timelines, or one of them is its seal.</summary>
    public bool IsReplacedBy(IEnumerable<TimelineRange> others) =>
        others.Any(other =>
            (other.HasSegments || other.Timeline.Header.Promotion is not null) && other.Timeline.Header.Replaces == Timeline.Number
        );
}
