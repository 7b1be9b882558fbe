using Lattice.Archive.Format;

namespace Lattice.Archive.Timelines;

/// <summary>The moments that a timeline can restore, if its objects are intact.</summary>
/// <param name="FromMs">Time of its oldest snapshot; null if it has none.</param>
/// <param name="ToMs">Its newest moment; null if it has no segment, or the last one cannot be read.</param>
/// <param name="Damage">Why the last segment cannot be read; null if it can.</param>
internal sealed record TimelineRange(Timeline Timeline, ulong? FromMs, ulong? ToMs, string? Damage)
{
    public bool IsRestorable => FromMs <= ToMs;

    public static async Task<TimelineRange> OfAsync(Timeline timeline)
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

    /// <summary>Returns the one timeline that has a moment.</summary>
    /// <exception cref="ArchiveException">None has it, or several.</exception>
    public static Timeline Choose(IReadOnlyList<TimelineRange> ranges, ulong atMs)
    {
        TimelineRange[] found = [.. ranges.Where(range => range.FromMs <= atMs && atMs <= range.ToMs)];

        // The replay finds out how far it gets.
        TimelineRange? damaged = ranges.LastOrDefault(range => range.FromMs <= atMs && range.Damage is not null);
        return found switch
        {
            [var only] => only.Timeline,
            [] => damaged?.Timeline
                ?? throw new ArchiveException($"The archive does not have {Moment.Text(atMs)}. {Nearest(ranges, atMs)}"),
            _ => throw new ArchiveException(
                $"The timelines {string.Join(" and ", found.Select(range => range.Timeline.Number))} have {Moment.Text(atMs)}: copies "
                    + "of the cluster ran at the same time, or its clocks were set back. Choose one with --timeline."
            ),
        };
    }

    private static string Nearest(IEnumerable<TimelineRange> ranges, ulong atMs)
    {
        TimelineRange[] usable = [.. ranges.Where(range => range.IsRestorable)];
        return usable.Where(range => range.ToMs < atMs).Max(range => range.ToMs) is { } before
                ? $"The last moment before it that can be restored is {Moment.Text(before)}."
            : usable.Min(range => range.FromMs) is { } first ? $"The first moment that can be restored is {Moment.Text(first)}."
            : "It has no complete snapshot yet. Check the target, and 'lattice status'.";
    }
}
