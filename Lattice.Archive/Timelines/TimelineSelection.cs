using Lattice.Archive.Format;

namespace Lattice.Archive.Timelines;

/// <summary>
/// Finds the timeline that a restore means. Timelines follow each other in time, unless the clocks were set back or a copy of the cluster
/// wrote to the same target. Then only an operator knows which one is right.
/// </summary>
public static class TimelineSelection
{
    private const string MayStillGrow = " The archive ends there. A running cluster adds its writes within seconds.";

    /// <summary>Returns the timeline that has a moment.</summary>
    /// <param name="ranges">The timelines, the oldest first.</param>
    /// <exception cref="ArchiveException">None has it, or the choice is not certain.</exception>
    public static async Task<Timeline> AtAsync(IReadOnlyList<TimelineRange> ranges, ulong atMs)
    {
        // If the end of a timeline cannot be read, the replay finds out how far it gets.
        TimelineRange found = ranges.LastOrDefault(range => range.Contains(atMs))
            ?? ranges.LastOrDefault(range => range.FromMs <= atMs && range.Damage is not null)
            ?? throw new ArchiveException($"The archive does not have {Moment.Text(atMs)}. {Nearest(ranges, atMs)}");
        TimelineRange[] choices =
        [
            .. ranges.Where(other => other == found || Contests(other, found, atMs) || IsRival(other, found, ranges)),
        ];
        if (choices.Length > 1)
        {
            throw Ambiguous(Moment.Text(atMs), choices);
        }

        if (FindCorrection(found, ranges) is { } correction && found.ToMs > correction.Timeline.Header.BeganMs)
        {
            await RequireRightClocksAsync(found.Timeline, correction.Timeline, atMs);
        }

        return found.Timeline;
    }

    /// <summary>Returns the last timeline, and the earlier ones that were still written after it had begun.</summary>
    /// <exception cref="ArchiveException">No timeline has a segment.</exception>
    public static TimelineRange[] Current(IReadOnlyList<TimelineRange> ranges)
    {
        TimelineRange last = ranges.LastOrDefault(range => range.HasSegments)
            ?? throw new ArchiveException("The archive has no writes yet. Check the target, and 'lattice status'.");
        return [.. ranges.Where(range => range == last || (range.ToMs > last.Timeline.Header.BeganMs && !range.IsReplacedBy(ranges)))];
    }

    /// <summary>Returns the end of the archive. Never falls back on an earlier moment or timeline, but names it.</summary>
    /// <param name="ignoresSeal">Whether the cluster that has taken over is lost.</param>
    /// <exception cref="ArchiveException">The end cannot be restored, or several timelines are <see cref="Current"/>.</exception>
    public static (Timeline Timeline, ulong AtMs) Latest(IReadOnlyList<TimelineRange> ranges, bool ignoresSeal = false)
    {
        TimelineRange[] current = Current(ranges);
        if (current is not [var only])
        {
            throw Ambiguous("The latest moment", current);
        }

        if (ranges.LastOrDefault(other => other.HasSegments && IsForcedWithout(only, other)) is { } unrelated)
        {
            throw Ambiguous(
                "The latest moment",
                [unrelated, only],
                "elections were forced on different nodes, and each has kept other writes"
            );
        }

        if (
            !ignoresSeal
            && ranges.LastOrDefault(other => other.Timeline.Number > only.Timeline.Number && other.Timeline.Header.Promotion is not null)
                is { } seal
        )
        {
            TimelineHeader header = seal.Timeline.Header;
            throw new ArchiveException(
                $"This archive may lack the latest writes, because a standby was promoted at {Moment.Text(header.BeganMs)}. "
                    + $"{header.Promotion!.DescribeTarget()} To restore this one anyway, give a time that 'lattice archive list' shows."
            );
        }

        if (!only.IsRestorable)
        {
            string cause = only.Damage ?? $"Timeline {only.Timeline.Number} is the last one, and has no complete snapshot.";
            throw new ArchiveException($"{cause} 'lattice archive list' shows the moments that can be restored.");
        }

        return (only.Timeline, only.ToMs!.Value);
    }

    /// <summary>
    /// Whether two timelines have parted by forced elections alone. Neither is the later one then. A restore is an operator's choice.
    /// </summary>
    internal static bool IsForcedWithout(TimelineRange last, TimelineRange other) =>
        (last.Timeline.Header.History, other.Timeline.Header.History) is ({ } ours, { } theirs)
        && !ours.Ends(theirs.Id)
        && theirs.Beyond(ours) is [_, ..] unknown
        && !unknown.Concat(ours.Beyond(theirs)).Any(branch => branch.IsRestore);

    /// <summary>A later timeline must begin after the moment, and an earlier one must end before it.</summary>
    private static bool Contests(TimelineRange other, TimelineRange found, ulong atMs) =>
        other.Timeline.Number > found.Timeline.Number ? other.HasSegments && other.Timeline.Header.BeganMs <= atMs : other.ToMs >= atMs;

    /// <summary>
    /// Whether an earlier timeline was still written after another had begun. Then two clusters ran, and the earlier one may still run,
    /// although it has not archived the moment yet.
    /// </summary>
    private static bool IsRival(TimelineRange other, TimelineRange found, IReadOnlyList<TimelineRange> ranges) =>
        other.Timeline.Number < found.Timeline.Number
        && other.ToMs > found.Timeline.Header.BeganMs
        && FindCorrection(other, ranges) is null
        && !Lineage.Of(found.Timeline, ranges.Select(range => range.Timeline)).Contains(other.Timeline);

    /// <summary>Returns the timeline that began when the clocks were set back in another one; null if there is none.</summary>
    private static TimelineRange? FindCorrection(TimelineRange range, IEnumerable<TimelineRange> ranges) =>
        ranges.FirstOrDefault(other =>
            other.HasSegments && other.Timeline.Header is { Cause: TimelineCause.Clock } header && header.Replaces == range.Timeline.Number
        );

    /// <summary>
    /// Writes under clocks that were ahead have later times than the correction. So the timeline lacks them at their true moments, which
    /// lie between its last segment before the jump and the correction.
    /// </summary>
    private static async Task RequireRightClocksAsync(Timeline timeline, Timeline correction, ulong atMs)
    {
        ulong correctedMs = correction.Header.BeganMs;
        ulong? lastCertainMs = await timeline.FindEndUntilAsync(correctedMs);
        if (lastCertainMs is not null && atMs <= lastCertainMs)
        {
            return;
        }

        string alternative = lastCertainMs is { } certain ? $"The last certain moment before it is {Moment.Text(certain)}. " : "";
        throw new ArchiveException(
            $"The clocks of the cluster may have been wrong at {Moment.Text(atMs)}, so writes before that moment may have later times. "
                + $"{alternative}The clocks were set back to {Moment.Text(correctedMs)}. To restore by their times anyway, add "
                + $"--timeline {timeline.Number}."
        );
    }

    private static ArchiveException Ambiguous(
        string moment,
        IEnumerable<TimelineRange> choices,
        string cause = "the clocks of the cluster were set back, or a copy of it wrote to this target"
    ) =>
        new($"{moment} is ambiguous: {cause}. Choose with --timeline:{string.Concat(choices.Select(choice => $"\n  {Describe(choice)}"))}");

    private static string Describe(TimelineRange range)
    {
        TimelineHeader header = range.Timeline.Header;
        string origin = header.Cause switch
        {
            TimelineCause.First => "the first one",
            TimelineCause.Restore => "begun by a restored cluster or a copy",
            TimelineCause.Clock => $"begun when the clocks were set back in timeline {header.Replaces}",
            _ => $"continues timeline {header.Replaces}",
        };
        string moments = range.IsRestorable
            ? $"has {Moment.Text(range.FromMs!.Value)} to {Moment.Text(range.ToMs!.Value)}"
            : $"began at {Moment.Text(header.BeganMs)}, and its end cannot be restored";
        return $"timeline {range.Timeline.Number} ({origin}) {moments}";
    }

    private static string Nearest(IEnumerable<TimelineRange> ranges, ulong atMs)
    {
        TimelineRange[] usable = [.. ranges.Where(range => range.IsRestorable)];
        bool isBeyondEnd = Array.TrueForAll(usable, range => range.ToMs < atMs);
        return usable.Where(range => range.ToMs < atMs).Max(range => range.ToMs) is { } before
                ? $"The last moment before it that can be restored is {Moment.Text(before)}.{(isBeyondEnd ? MayStillGrow : "")}"
            : usable.Min(range => range.FromMs) is { } first ? $"The first moment that can be restored is {Moment.Text(first)}."
            : "It has no complete snapshot yet. Check the target, and 'lattice status'.";
    }
}
