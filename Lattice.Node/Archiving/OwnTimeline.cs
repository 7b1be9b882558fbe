using Lattice.Archive.Format;
using Lattice.Archive.Timelines;

namespace Lattice.Node.Archiving;

/// <summary>
/// The last timeline that a cluster has written: in its present history, or before a forced election. A restored cluster has none.
/// </summary>
/// <param name="Last">The last segment that can be read.</param>
/// <param name="HasDamagedEnd">Whether later segments exist.</param>
internal sealed record OwnTimeline(Timeline Timeline, Segment Last, bool HasDamagedEnd)
{
    private const int MostStepsBack = 3;

    /// <summary>Whether a standby has written the last segment.</summary>
    public bool IsClosed => Last.Marks.HasFlag(SegmentMarks.Closed);

    /// <param name="timelines">All timelines of the target, the oldest first.</param>
    public static async Task<OwnTimeline?> FindAsync(IReadOnlyList<Timeline> timelines, ArchivedCluster cluster)
    {
        var replaced = new HashSet<int>();
        foreach (Timeline timeline in timelines.Reverse())
        {
            // A timeline without a segment replaces none: its writer failed at its beginning.
            if (await timeline.FindLastAsync() is not { } number)
            {
                continue;
            }

            // A forced election that the majority has outlasted replaces none either.
            if (cluster.History?.HasOutlasted(timeline.Header.History) != true)
            {
                replaced.Add(timeline.Header.Replaces);
            }

            if (
                !replaced.Contains(timeline.Number)
                && await ReadBackFromAsync(timeline, number) is { } last
                && IsOf(cluster, HistoryOf(timeline, timelines) ?? FirstPromotedOf(cluster), last)
            )
            {
                return new OwnTimeline(timeline, last, HasDamagedEnd: last.Number != number);
            }
        }

        return null;
    }

    /// <summary>Returns the latest time that the timeline mentions.</summary>
    public async Task<ulong> FindLatestTimeAsync()
    {
        IEnumerable<ulong> snapshots = (await Timeline.ListSnapshotsAsync()).Select(snapshot => snapshot.TakenMs);
        return snapshots.Concat(Last.Entries.Select(entry => entry.TimeMs)).Append(Last.CompleteMs).Max();
    }

    /// <summary>A timeline may have begun before its cluster had a history. Its seal names that.</summary>
    private static ulong? HistoryOf(Timeline timeline, IEnumerable<Timeline> all) =>
        timeline.Header.History?.Id
        ?? all.Select(other => other.Header)
            .FirstOrDefault(seal => seal.Promotion is not null && seal.Replaces == timeline.Number)
            ?.History!.Branches[^1]
            .Parent;

    /// <summary>A promotion without the source has left no seal there.</summary>
    private static ulong? FirstPromotedOf(ArchivedCluster cluster) =>
        cluster.History?.Branches is [{ IsPromotion: true } first, ..] ? first.Parent : null;

    private static bool IsOf(ArchivedCluster cluster, ulong? history, Segment last) =>
        cluster.KnowsMembers && history is { } written && cluster.History is { } own
            ? own.Id == written || own.Since(written)?.Any(branch => branch.IsRestore) == false
            // Without histories, only the new incarnations of its nodes show that a cluster was restored.
            : last.Incarnations.Intersect(cluster.Incarnations).Any();

    private static async Task<Segment?> ReadBackFromAsync(Timeline timeline, long last)
    {
        if (await ReadFewBackFromAsync(timeline, last) is { } segment)
        {
            return segment;
        }

        // A full volume has left any number of empty segments where version 0.5.0 wrote to it.
        HashSet<long> empty = [.. await timeline.ListEmptySegmentsAsync(0)];
        long lastWithContent = last;
        while (empty.Contains(lastWithContent))
        {
            lastWithContent--;
        }

        return lastWithContent < last ? await ReadFewBackFromAsync(timeline, lastWithContent) : null;
    }

    private static async Task<Segment?> ReadFewBackFromAsync(Timeline timeline, long last)
    {
        for (long number = last; number >= Math.Max(0, last - MostStepsBack); number--)
        {
            try
            {
                return await timeline.ReadAsync(number);
            }
            catch (ArchiveException)
            {
                // It is damaged, or has a key that this node lacks. An earlier one tells whose timeline it is.
            }
        }

        return null;
    }
}
