using Lattice.Archive.Format;
using Lattice.Archive.Timelines;
using Lattice.Node.Hosting;
using Lattice.Node.Status;

namespace Lattice.Node.Archiving;

/// <summary>
/// Checks that the target has what the status claims: the newest snapshot and all segments after it, readable with this node's keys.
/// One call runs at a time. The properties are thread-safe.
/// </summary>
internal sealed class ChainCheck(
    ArchivedCluster cluster,
    ArchivePolicy policy,
    ArchiveRoot root,
    Timeline timeline,
    ArchiveState state,
    ArchiveLog log
)
{
    // Much longer than the pause between two segments of an idle cluster.
    private static readonly TimeSpan Silence = TimeSpan.FromMinutes(10);

    private volatile Finding? _finding;
    private volatile string? _rivals;
    private volatile bool _isOutdated;

    /// <summary>Whether the last check has found no snapshot from which the present can be reached.</summary>
    public bool IsBroken => _finding is { IntactFromMs: null };

    /// <summary>Whether the timeline's number belongs to another one now, or a former archiver has replaced it.</summary>
    public bool IsOutdated => _isOutdated;

    /// <summary>Names copies of the cluster that write to the same target; null if there are none.</summary>
    public string? Rivals => _rivals;

    /// <summary>
    /// Returns the newest moment that can be restored, or 0. Returns null if that has not changed, or is not checked yet.
    /// </summary>
    public ulong? RestorableUntil(Segment archived) =>
        _finding switch
        {
            { IntactFromMs: { } fromMs } when fromMs <= archived.CompleteMs => archived.CompleteMs,
            var other => other?.EarlierEndMs,
        };

    /// <param name="archived">A segment that the target has confirmed.</param>
    public async Task RunAsync(Segment archived)
    {
        await timeline.RenewHeaderAsync();
        List<Timeline> all = await root.ListAsync(damaged: static _ => { });
        List<TimelineRange> others = await TimelineRange.OfAllAsync(all.Where(other => other.Header.Id != timeline.Header.Id));
        _isOutdated = others.Exists(other =>
            other.Timeline.Number == timeline.Number || (other.HasSegments && other.Timeline.Header.Replaces == timeline.Number)
        );
        if (!_isOutdated)
        {
            _finding = await ExamineAsync(archived, all);
            _rivals = DescribeRivals(others);
            state.VerifiedMs = await root.FindVerificationAsync(cluster.NowMs);
        }
    }

    private async Task<Finding> ExamineAsync(Segment archived, List<Timeline> all)
    {
        SnapshotName? newest = await timeline.ListSnapshotsAsync() is [.., var last] ? last : null;
        string? damage = newest is { } snapshot
            ? await TimelineInventory.FindBreakAsync(timeline, snapshot, archived.Number)
            : $"Timeline {timeline.Number} has no snapshot.";
        if (damage is null)
        {
            return _finding is { IntactFromMs: not null } known ? known : new Finding(newest!.Value.TakenMs, _finding?.EarlierEndMs);
        }

        // A timeline whose first snapshot was interrupted has lost nothing.
        bool wasRestorable = newest is not null || state.NewestMs >= timeline.Header.BeganMs;
        if (wasRestorable && !IsBroken)
        {
            log.ReportLoss(damage, cluster.NowMs);
        }

        return new Finding(IntactFromMs: null, await FindEarlierEndAsync(all));
    }

    private async Task<ulong> FindEarlierEndAsync(List<Timeline> all)
    {
        foreach (Timeline earlier in Lineage.Of(timeline, all))
        {
            if ((await TimelineInventory.OfAsync(earlier)).Ranges is [.., var last])
            {
                return last.ToMs <= cluster.NowMs ? last.ToMs : 0;
            }
        }

        return 0;
    }

    private string? DescribeRivals(List<TimelineRange> others)
    {
        ulong recentMs = Math.Max(timeline.Header.BeganMs, Moment.Before(cluster.NowMs, Silence));
        int[] rivals =
        [
            .. others
                .Where(other => other.ToMs > recentMs && other.Timeline.Number != timeline.Header.Replaces && !other.IsReplacedBy(others))
                .Select(other => other.Timeline.Number),
        ];
        return rivals.Length == 0
            ? null
            : $"A copy of this cluster writes timeline {string.Join(", ", rivals)} to {policy.Address}, and this one timeline "
                + $"{timeline.Number}. Give the copy another [archive] target, or none.";
    }

    /// <param name="IntactFromMs">From this time on, the timeline's segments can be replayed; null: they cannot.</param>
    /// <param name="EarlierEndMs">The newest moment before a break, or 0; null if no check has found one.</param>
    private sealed record Finding(ulong? IntactFromMs, ulong? EarlierEndMs);
}
