using Lattice.Archive.Format;

namespace Lattice.Archive.Timelines;

/// <summary>Reads the objects of a timeline, and checks their tags. Much faster than their replay.</summary>
public static class ObjectScan
{
    private const int ReadTogether = 4;

    /// <summary>Returns why objects do not open. <see cref="TimelineInventory"/> finds those that are missing.</summary>
    /// <param name="sinceMs">Objects that were written before this time may be left out.</param>
    /// <param name="isReplayed">Whether to leave out the newest snapshot and its segments, because a replay reads them.</param>
    /// <param name="progress">Gets the bytes that were read so far.</param>
    public static async Task<List<string>> RunAsync(Timeline timeline, ulong sinceMs, bool isReplayed, Action<long>? progress = null)
    {
        SnapshotName[] all = await timeline.ListSnapshotsAsync();
        if (all.Length == 0)
        {
            return [];
        }

        // The snapshot before that time may have been completed after it.
        SnapshotName[] snapshots = all[Math.Max(0, Array.FindLastIndex(all, snapshot => snapshot.TakenMs <= sinceMs))..];
        List<string> names = isReplayed
            ? await timeline.ListObjectsAsync(snapshots[..^1], snapshots[0].FirstSegment, snapshots[^1].FirstSegment)
            : await timeline.ListObjectsAsync(snapshots, snapshots[0].FirstSegment, long.MaxValue);
        var damage = new List<string>();
        long bytes = 0;
        foreach (string[] together in names.Chunk(ReadTogether))
        {
            (long Bytes, string? Damage)[] results = await Task.WhenAll(together.Select(timeline.CheckObjectAsync));
            damage.AddRange(results.Select(result => result.Damage).OfType<string>());
            bytes += results.Sum(result => result.Bytes);
            progress?.Invoke(bytes);
        }

        return damage;
    }
}
