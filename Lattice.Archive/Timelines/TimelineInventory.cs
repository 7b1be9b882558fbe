using Lattice.Archive.Format;

namespace Lattice.Archive.Timelines;

/// <summary>Moments that can all be restored, from the first to the last.</summary>
public readonly record struct RestorableRange(ulong FromMs, ulong ToMs);

/// <summary>
/// The moments for which a timeline really has a snapshot and all later segments. It lists the objects, and opens each manifest and the
/// segments at the ends of each chain. That finds lost and empty objects and lost keys, but not every changed byte.
/// </summary>
public sealed class TimelineInventory
{
    // After this many unreadable segments at the end of a chain, its end counts as unknown.
    private const int MostStepsBack = 16;

    private readonly List<RestorableRange> _ranges = [];
    private readonly List<(SnapshotName Snapshot, string Cause)> _damage = [];
    private readonly Dictionary<long, (ulong? CompleteMs, string? Damage)> _opened = [];
    private List<SegmentRun> _runs = [];
    private List<long> _empty = [];

    private TimelineInventory(Timeline timeline) => Timeline = timeline;

    public Timeline Timeline { get; }

    /// <summary>In order. Between two of them, no moment can be restored.</summary>
    public IReadOnlyList<RestorableRange> Ranges => _ranges;

    /// <summary>The objects that are missing or do not open, except those of <see cref="Expired"/>.</summary>
    public IReadOnlyList<string> Damage => [.. _damage.Where(found => !IsExpired(found.Snapshot)).Select(found => found.Cause).Distinct()];

    /// <summary>Damage before the first restorable moment. A bucket's rule and the removal of an old key leave it.</summary>
    public IReadOnlyList<string> Expired => [.. _damage.Where(found => IsExpired(found.Snapshot)).Select(found => found.Cause).Distinct()];

    public static async Task<TimelineInventory> OfAsync(Timeline timeline)
    {
        TimelineInventory inventory = await OfAsync(timeline, await timeline.ListSnapshotsAsync());

        // The writer may have deleted the oldest snapshot meanwhile.
        SnapshotName[] remaining = await timeline.ListSnapshotsAsync();
        inventory._damage.RemoveAll(found => !remaining.Contains(found.Snapshot));
        return inventory;
    }

    /// <summary>Returns why one snapshot and its segments up to a number cannot be replayed; null if they can.</summary>
    public static async Task<string?> FindBreakAsync(Timeline timeline, SnapshotName snapshot, long lastSegment)
    {
        TimelineInventory chain = await OfAsync(timeline, [snapshot]);
        long reached = chain._runs is [.., var last] ? last.Last : snapshot.FirstSegment - 1;
        return chain.Damage is [var first, ..] ? first
            : reached < lastSegment ? timeline.DescribeMissing(reached + 1)
            : null;
    }

    private static async Task<TimelineInventory> OfAsync(Timeline timeline, SnapshotName[] snapshots)
    {
        var inventory = new TimelineInventory(timeline);
        if (snapshots.Length > 0)
        {
            long first = snapshots.Min(snapshot => snapshot.FirstSegment);
            inventory._runs = await timeline.ListSegmentsAsync(first);
            inventory._empty = await timeline.ListEmptySegmentsAsync(first);
        }

        foreach (SnapshotName snapshot in snapshots)
        {
            await inventory.AddChainAsync(snapshot);
        }

        return inventory;
    }

    private bool IsExpired(SnapshotName snapshot) => _ranges is [var first, ..] && snapshot.TakenMs < first.FromMs;

    private async Task AddChainAsync(SnapshotName snapshot)
    {
        if (await Timeline.FindDamageAsync(snapshot) is { } damage)
        {
            _damage.Add((snapshot, damage));
            return;
        }

        // The first segment of a new snapshot may still be on its way.
        if (_runs.Count == 0 || snapshot.FirstSegment > _runs[^1].Last || await OpenAsync(snapshot, snapshot.FirstSegment) is null)
        {
            return;
        }

        SegmentRun run = _runs.Find(candidate => candidate.Contains(snapshot.FirstSegment));
        if (_empty.FindAll(segment => segment > snapshot.FirstSegment && run.Contains(segment)) is [long firstEmpty, ..])
        {
            _damage.Add((snapshot, Timeline.DescribeEmpty(firstEmpty)));
            run = run with { Last = firstEmpty - 1 };
        }
        else if (run.Last < _runs[^1].Last)
        {
            _damage.Add((snapshot, Timeline.DescribeMissing(run.Last + 1)));
        }

        for (long last = run.Last; last >= Math.Max(snapshot.FirstSegment, run.Last - MostStepsBack); last--)
        {
            if (await OpenAsync(snapshot, last) is { } completeMs)
            {
                AddRange(snapshot.TakenMs, completeMs);
                return;
            }
        }
    }

    /// <summary>Returns the <see cref="Segment.CompleteMs"/> of a segment; null if it cannot be read.</summary>
    private async Task<ulong?> OpenAsync(SnapshotName snapshot, long segment)
    {
        if (!_opened.TryGetValue(segment, out (ulong? CompleteMs, string? Damage) opened))
        {
            try
            {
                opened.CompleteMs = (await Timeline.ReadAsync(segment)).CompleteMs;
            }
            catch (ArchiveException e)
            {
                opened.Damage = e.Message;
            }

            _opened[segment] = opened;
        }

        if (opened.Damage is not null)
        {
            _damage.Add((snapshot, opened.Damage));
        }

        return opened.CompleteMs;
    }

    private void AddRange(ulong fromMs, ulong toMs)
    {
        if (_ranges is [.., var last] && fromMs <= last.ToMs)
        {
            _ranges[^1] = last with { ToMs = Math.Max(last.ToMs, toMs) };
        }
        else if (fromMs <= toMs)
        {
            _ranges.Add(new RestorableRange(fromMs, toMs));
        }
    }
}
