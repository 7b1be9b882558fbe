using Lattice.Archive.Format;

namespace Lattice.Archive.Timelines;

/// <summary>
/// Deletes the objects of a cluster's own <see cref="Lineage"/> that no kept moment needs. Other timelines are those of a copy, or from
/// before a restore, which may have to be repeated. They are deleted only because of an erasure.
/// </summary>
public static class Retention
{
    /// <summary>A running cluster takes a snapshot at least this often.</summary>
    public static readonly TimeSpan SnapshotInterval = TimeSpan.FromDays(1);

    /// <param name="own">The timeline that the cluster writes.</param>
    /// <param name="all">All timelines of the target.</param>
    public static async Task ApplyAsync(Timeline own, IReadOnlyList<Timeline> all, ulong nowMs, TimeSpan keep)
    {
        List<Timeline> lineage = Lineage.Of(own, all);
        if (await FindOldestNeededAsync(lineage, nowMs, keep) is var (timeline, snapshot))
        {
            // The oldest goes first, because only its successor names it.
            while (lineage[^1] != timeline)
            {
                await lineage[^1].DeleteAsync();
                lineage.RemoveAt(lineage.Count - 1);
            }

            await timeline.TrimAsync(snapshot, nowMs);
        }

        foreach (Timeline kept in lineage)
        {
            await kept.DeleteUnusedPartsAsync(nowMs);
        }
    }

    /// <summary>
    /// Deletes the cluster's other timelines, once an erasure and their last snapshot are older than the oldest
    /// moment that is kept. So a wrong clock deletes no more of them than of the own ones.
    /// </summary>
    public static async Task DeleteErasedAsync(Timeline own, IReadOnlyList<Timeline> all, ulong nowMs, TimeSpan keep, ulong erasedMs)
    {
        List<Timeline> lineage = Lineage.Of(own, all);
        if (await FindOldestNeededAsync(lineage, nowMs, keep) is not var (_, oldest) || erasedMs >= oldest.TakenMs)
        {
            return;
        }

        foreach (Timeline other in all.Where(other => other.Header.ClusterId == own.Header.ClusterId))
        {
            if (lineage.TrueForAll(kept => kept.Number != other.Number) && await EndOfAsync(other) < oldest.TakenMs)
            {
                await other.DeleteAsync();
            }
        }
    }

    /// <summary>A cluster that still writes a timeline adds a snapshot every day, so this needs no key.</summary>
    private static async Task<ulong> EndOfAsync(Timeline timeline) =>
        (await timeline.ListSnapshotsAsync()).Select(snapshot => snapshot.TakenMs).Append(timeline.Header.BeganMs).Max();

    /// <summary>
    /// Returns the newest intact snapshot that is older than the kept time. Its age is summed up from the distances between snapshots.
    /// A larger distance than the usual one is a stop of the cluster or a jump of its clocks, and counts only as the usual one. So clocks
    /// that are ahead add at most that much, which is kept in addition.
    /// </summary>
    private static async Task<(Timeline, SnapshotName)?> FindOldestNeededAsync(List<Timeline> lineage, ulong nowMs, TimeSpan keep)
    {
        ulong intervalMs = (ulong)SnapshotInterval.TotalMilliseconds;
        ulong neededMs = (ulong)keep.TotalMilliseconds + intervalMs;
        (ulong ageMs, ulong countedBackToMs) = (0, nowMs);
        foreach (Timeline timeline in lineage)
        {
            foreach (SnapshotName snapshot in Enumerable.Reverse(await timeline.ListSnapshotsAsync()))
            {
                if (snapshot.TakenMs < countedBackToMs)
                {
                    ageMs += Math.Min(countedBackToMs - snapshot.TakenMs, intervalMs);
                    countedBackToMs = snapshot.TakenMs;
                }

                if (ageMs >= neededMs && await timeline.FindDamageAsync(snapshot) is null)
                {
                    return (timeline, snapshot);
                }
            }
        }

        return null;
    }
}
