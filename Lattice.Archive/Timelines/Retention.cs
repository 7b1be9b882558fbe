using Lattice.Archive.Format;

namespace Lattice.Archive.Timelines;

/// <summary>Deletes the objects that no kept moment needs.</summary>
internal static class Retention
{
    // A former writer may add a segment until it notices the new one.
    private static readonly TimeSpan Overlap = TimeSpan.FromSeconds(10);

    // Much longer than the pause between two segments of an idle cluster.
    private static readonly TimeSpan Silence = TimeSpan.FromMinutes(10);

    /// <summary>Leaves alone what it cannot read, and the timelines that are in use by another copy of the cluster.</summary>
    /// <returns>The numbers of those timelines.</returns>
    public static async Task<List<int>> ApplyAsync(ArchiveRoot root, Timeline own, ulong nowMs, TimeSpan keep)
    {
        ulong keepFromMs = Moment.Before(nowMs, keep);
        var inUse = new List<int>();
        List<Timeline> all = await root.ListAsync(damaged: static _ => { });
        foreach (Timeline other in all.Where(timeline => timeline.Number != own.Number))
        {
            TimelineRange range = await TimelineRange.OfAsync(other);
            ulong endMs = range.ToMs ?? other.Header.BeganMs;
            if (!other.IsReplaced && Moment.Before(endMs, Overlap) > own.Header.BeganMs && endMs > Moment.Before(nowMs, Silence))
            {
                inUse.Add(other.Number);
            }
            else if (range.Damage is null)
            {
                // The header of the last one stays, so that its number is not used again.
                await (
                    endMs < keepFromMs && other != all[^1] ? root.DeleteAsync(other, nowMs) : TrimAsync(other, keepFromMs, endMs, nowMs)
                );
            }
        }

        // There is at least one snapshot a day. Counting them limits what clocks that jump ahead can delete.
        if ((await own.ListSnapshotsAsync()).SkipLast((int)keep.TotalDays).ToList() is [.., var counted])
        {
            await TrimAsync(own, Math.Min(keepFromMs, counted.TakenMs), endMs: ulong.MaxValue, nowMs);
        }

        return inUse;
    }

    private static async Task TrimAsync(Timeline timeline, ulong keepFromMs, ulong endMs, ulong nowMs)
    {
        if (endMs < keepFromMs)
        {
            await timeline.TrimAsync(oldest: null, nowMs);
        }
        else if (Array.FindAll(await timeline.ListSnapshotsAsync(), snapshot => snapshot.TakenMs <= keepFromMs) is [.., var needed])
        {
            await timeline.TrimAsync(needed, nowMs);
        }
    }
}
