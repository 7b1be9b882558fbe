using Lattice.Archive.Format;
using Lattice.Node.Hosting;
using Lattice.Node.Status;
using Lattice.Node.Withdrawals;
using Lattice.Protocol.Threading;

namespace Lattice.Node.Archiving;

/// <summary>
/// Collects the entries of all groups, and appends them to a timeline. One segment is on its way at a time, so none overtakes.
/// </summary>
internal sealed class TimelineWriter(
    ArchivedCluster cluster,
    ArchivePolicy policy,
    OwnTimeline own,
    TimelineUpkeep upkeep,
    ArchiveState state,
    ArchiveLog log,
    FlushRequests flushes,
    Handover handover,
    WithdrawalPublisher withdrawals
)
{
    private const int SegmentBytes = 4 << 20;

    // After this much in one poll, the next one comes while the new entries are still in the leaders' memory.
    private const int BusyBytes = 64 << 10;
    private static readonly TimeSpan BusyPause = TimeSpan.FromMilliseconds(50);

    // A segment without entries extends the restorable time.
    private static readonly TimeSpan IdleInterval = TimeSpan.FromMinutes(1);

    private readonly LogCollector _collector = new(cluster, own.Last, policy.Pause);
    private Segment _archived = own.Last;
    private Task<bool>? _writing;
    private TaskCompletionSource? _resumption;
    private Handover.Pause? _marked;
    private long _takenAt = cluster.Time.GetTimestamp();
    private ulong _latestNowMs;
    private bool _hasWritten;
    private volatile string? _uploadFailure;

    private LogRequest Request => new(state.NewestMs, state.VerifiedMs, upkeep.Capture, []);

    /// <summary>
    /// Returns why the timeline cannot continue. Returns null if this node no longer archives, or has to look at the target again.
    /// </summary>
    public async Task<TimelineCause?> RunAsync(CancellationToken ended)
    {
        for (ulong nowMs = cluster.NowMs; await cluster.ConfirmAsync(ended); nowMs = cluster.NowMs)
        {
            if (!await FinishWriteAsync() || upkeep.IsTimelineOutdated)
            {
                return null;
            }

            _latestNowMs = Math.Max(_latestNowMs, nowMs);
            if (TimelineChoice.IsClockSetBack(_latestNowMs, cluster.NowMs))
            {
                return TimelineCause.Clock;
            }

            Publish();
            TimeSpan pause = await CollectAsync(nowMs, ended);
            if (!cluster.HasHistoryOf(own.Timeline.Header))
            {
                return TimelineCause.Gap;
            }

            if (FindEnd() is { } cause)
            {
                return cause;
            }

            StartWriteIfDue(ended);
            upkeep.Continue(_archived);

            // Clients wait for the confirmation.
            await flushes.PauseAsync(handover.Present is { IsArchived: false } && pause > BusyPause ? BusyPause : pause, ended);
        }

        return null;
    }

    /// <summary>Returns false if another node has written the segment.</summary>
    private async Task<bool> FinishWriteAsync()
    {
        if (_writing is not { IsCompleted: true })
        {
            return true;
        }

        bool isWritten = await _writing;
        (_writing, _archived, _hasWritten, _uploadFailure) = (null, _collector.Last, true, null);
        if (isWritten)
        {
            _resumption?.TrySetResult();
            _marked?.IsArchived = true;
        }

        return isWritten;
    }

    private void Publish()
    {
        state.NewestMs = upkeep.RestorableUntil(_archived) ?? state.NewestMs;

        // An earlier failure of this node has ended only when the target has taken a segment.
        if (_hasWritten || _uploadFailure is not null)
        {
            log.ReportArchiver(_uploadFailure ?? upkeep.Problem ?? withdrawals.Failure);
        }
    }

    /// <summary>Returns the pause before the next call.</summary>
    private async Task<TimeSpan> CollectAsync(ulong nowMs, CancellationToken ended)
    {
        if (_writing is not null && _collector.Bytes >= SegmentBytes)
        {
            await WaitForWriteAsync(_writing, ended);
            return TimeSpan.Zero;
        }

        long before = _collector.Bytes;
        Handover.Pause? uncollected = handover.Present is { IsCollected: false } begun ? begun : null;
        bool confirms = uncollected is not null || flushes.WantedMs > _collector.CompleteMs;
        bool hasMore = await _collector.PollAsync(Request, _archived, nowMs, confirms);
        uncollected?.IsCollected = _collector.IsCurrent;
        _latestNowMs = Math.Max(_latestNowMs, cluster.NowMs);
        if (hasMore)
        {
            return TimeSpan.Zero;
        }

        return _collector.Bytes - before >= BusyBytes ? BusyPause : policy.Pause;
    }

    /// <summary>A request without cursors keeps the nodes' snapshots open meanwhile, and lets them hold their whole log.</summary>
    private async Task WaitForWriteAsync(Task writing, CancellationToken ended)
    {
        await writing.WaitAtMostAsync(policy.Pause, cluster.Time, ended);
        if (!writing.IsCompleted)
        {
            byte[] request = Request.Encode();
            await cluster.AskAllAsync(peer => peer.ArchiveLogs(request));
        }
    }

    private TimelineCause? FindEnd()
    {
        if (_collector.GroupWithoutTimes is { } ahead)
        {
            log.TimesAreUnknown(ahead, own.Timeline.Number, Moment.Text(_archived.CompleteMs));
            return TimelineCause.Clock;
        }

        if (_collector.FindGap(policy.GapAfter) is { } lacking)
        {
            log.LogEnds(lacking, own.Timeline.Number, Moment.Text(_archived.CompleteMs));
            return TimelineCause.Gap;
        }

        return null;
    }

    private void StartWriteIfDue(CancellationToken ended)
    {
        ulong wantedMs = flushes.WantedMs;
        bool completesFlush = _archived.CompleteMs < wantedMs && wantedMs <= _collector.CompleteMs;
        bool hasNews = _collector.HasNews || upkeep.WaitsForSegment(_archived) || withdrawals.HasNews;
        bool isDue = cluster.Time.GetElapsedTime(_takenAt) >= (hasNews ? policy.Interval : IdleInterval);

        // In this order: a segment that ends a pause must not have its mark.
        TaskCompletionSource? resumption = handover.Resumption;
        Handover.Pause? pause = handover.Present is { IsCollected: true } collected ? collected : null;
        bool tellsStandby = resumption is not null || pause != _marked;
        if (_writing is null && (isDue || completesFlush || tellsStandby || _collector.Bytes >= SegmentBytes))
        {
            (_resumption, _marked) = (resumption, pause);
            Segment next = _collector.Take(pause is null ? SegmentMarks.None : SegmentMarks.Paused);
            _takenAt = cluster.Time.GetTimestamp();
            _writing = Task.Run(() => WriteAsync(next), ended);
            TaskWaits.Observe(_writing);
        }
    }

    private async Task<bool> WriteAsync(Segment segment)
    {
        // First, so that a restore of an earlier moment finds the withdrawals of this segment without reading it.
        await withdrawals.TryPublishAsync();
        return await own.Timeline.AppendAsync(segment, failure => _uploadFailure = log.DescribeFailedWrite(failure));
    }
}
