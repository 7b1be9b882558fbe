using Lattice.Archive.Format;
using Lattice.Archive.Logs;
using Lattice.Archive.Targets;
using Lattice.Archive.Timelines;
using Lattice.Node.Hosting;
using Lattice.Node.Status;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;

namespace Lattice.Node.Archiving;

/// <summary>
/// Writes the archive while this node leads the system group (<c>docs/internals/archive.md</c>). It keeps nothing that the target does not
/// have: after any failure, it or the next leader reads from there where to continue.
/// </summary>
internal sealed partial class Archiver(
    NodeInfo node,
    ArchivedCluster cluster,
    SnapshotBarrier barrier,
    ArchiveState state,
    ILogger<Archiver> logger
) : BackgroundService
{
    private const int SegmentBytes = 4 << 20;

    // After this much in one poll, the next one comes while the new entries are still in the leaders' memory.
    private const int BusyBytes = 64 << 10;
    private static readonly TimeSpan BusyPause = TimeSpan.FromMilliseconds(50);

    // A segment without entries extends the restorable time.
    private static readonly TimeSpan IdleInterval = TimeSpan.FromMinutes(1);

    private int _gapIn;
    private int _failedCaptures;

    private ArchivePolicy Policy => node.Archive!;

    private TimeSpan Pause => Policy.Interval / 5;

    /// <inheritdoc/>
    protected override async Task ExecuteAsync(CancellationToken stoppingToken)
    {
        while (node.Archive is not null && !stoppingToken.IsCancellationRequested)
        {
            TimeSpan pause = Pause;
            try
            {
                if (cluster.IsArchiver && await cluster.ConfirmAsync(stoppingToken))
                {
                    await ArchiveAsync(stoppingToken);
                }
                else
                {
                    state.Failure = null;
                }
            }
            catch (Exception e)
            {
                // Whatever the target's SDK throws, the node goes on.
                Report(
                    stoppingToken.IsCancellationRequested
                        ? state.Failure
                        : $"Node {node.Node} cannot write to {Policy.Address}: {e.Message}"
                );
                pause = Policy.Interval;
            }

            await Task.Delay(pause, cluster.Time, stoppingToken).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }
    }

    private async Task ArchiveAsync(CancellationToken stopping)
    {
        using var ended = CancellationTokenSource.CreateLinkedTokenSource(stopping);
        using IArchiveTarget target = Policy.OpenTarget();
        var root = new ArchiveRoot(new ObjectStore(target, cluster.Time, ended.Token), Policy.LoadKeys);
        TimelineChoice choice = await TimelineChoice.FindAsync(root, cluster, _gapIn);
        ClusterCapture? first = choice.Cause is null ? null : await ClusterCapture.TryOpenAsync(cluster, barrier);
        if (choice.Cause is not null && first is null)
        {
            if (++_failedCaptures >= 3)
            {
                Report("A new timeline waits for a snapshot of all groups. Each needs a leader, and free disk space.");
            }

            // Each attempt holds the transactions.
            await Task.Delay(Policy.Interval, cluster.Time, stopping);
            return;
        }

        _failedCaptures = 0;
        if ((first is null ? (choice.Own!, choice.Last!) : await BeginAsync(root, choice, first)) is not var (timeline, last))
        {
            return;
        }

        var upkeep = new TimelineUpkeep(cluster, barrier, Policy, root, timeline, state);
        try
        {
            await upkeep.LoadAsync();
            if (first is not null)
            {
                upkeep.Start(first);
            }

            await WriteLogAsync(timeline, last, upkeep, ended.Token);
        }
        finally
        {
            await ended.CancelAsync();
            await upkeep.Running.WaitAsync(stopping).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }
    }

    /// <summary>Returns null if another node was faster.</summary>
    private async Task<(Timeline, Segment)?> BeginAsync(ArchiveRoot root, TimelineChoice choice, ClusterCapture first)
    {
        var header = new TimelineHeader(
            cluster.NewId(),
            cluster.Catalog.ClusterId,
            node.ClusterName,
            first.TakenMs,
            root.Encrypts,
            choice.Cause!.Value,
            choice.Own?.Number ?? 0
        );
        var start = new Segment
        {
            CompleteMs = first.BeganMs,
            Incarnations = cluster.Incarnations,
            Ends = first.Positions,
        };
        if (await root.BeginAsync(choice.NextNumber, header) is not { } timeline || !await timeline.AppendAsync(start))
        {
            return null;
        }

        LogTimeline(timeline.Number, Policy.Address, header.Cause);
        return (timeline, start);
    }

    /// <summary>Returns when this node no longer archives, or the timeline cannot continue.</summary>
    private async Task WriteLogAsync(Timeline timeline, Segment archived, TimelineUpkeep upkeep, CancellationToken ended)
    {
        var collector = new LogCollector(cluster, archived);
        Task<bool>? writing = null;
        long takenAt = cluster.Time.GetTimestamp();
        for (ulong nowMs = cluster.NowMs; await cluster.ConfirmAsync(ended); nowMs = cluster.NowMs)
        {
            if (writing is not null && (writing.IsCompleted || collector.Bytes >= SegmentBytes))
            {
                if (!await writing)
                {
                    return;
                }

                (writing, archived) = (null, collector.Last);
                Report(upkeep.Problem);
            }

            if (TimelineChoice.IsClockSetBack(archived, nowMs))
            {
                return;
            }

            state.NewestMs = upkeep.Reaches(archived.CompleteMs) ? archived.CompleteMs : state.NewestMs;
            long before = collector.Bytes;
            bool hasMore = await collector.PollAsync(new LogRequest(state.NewestMs, state.VerifiedMs, upkeep.Capture, []), archived, nowMs);
            bool isBusy = collector.Bytes - before >= BusyBytes;
            if (collector.FindGap(Policy.GapAfter) is { } group)
            {
                LogGap(group, timeline.Number, Moment.Text(archived.CompleteMs));
                _gapIn = timeline.Number;
                return;
            }

            TimeSpan due = collector.HasNews || !upkeep.Reaches(archived.CompleteMs) ? Policy.Interval : IdleInterval;
            if (writing is null && (collector.Bytes >= SegmentBytes || cluster.Time.GetElapsedTime(takenAt) >= due))
            {
                Segment next = collector.Take();
                (writing, takenAt) = (Task.Run(() => timeline.AppendAsync(next), ended), cluster.Time.GetTimestamp());
                Protocol.Threading.TaskWaits.Observe(writing);
            }

            upkeep.Continue(collector.Last);
            await Task.Delay(
                hasMore ? TimeSpan.Zero
                    : isBusy ? BusyPause
                    : Pause,
                cluster.Time,
                ended
            );
        }
    }

    /// <summary>Logs when a failure begins and ends.</summary>
    private void Report(string? failure)
    {
        if (failure is not null && state.Failure is null)
        {
            LogFailed(failure);
        }
        else if (failure is null && state.Failure is not null)
        {
            LogRecovered();
        }

        state.Failure = failure;
    }

    [LoggerMessage(Level = LogLevel.Information, Message = "The archive begins timeline {Timeline} in {Target}. Cause: {Cause}")]
    private partial void LogTimeline(int timeline, string target, TimelineCause cause);

    [LoggerMessage(
        Level = LogLevel.Warning,
        Message = "The archive has a gap: no replica can continue the log of group {Group}. Timeline {Timeline} ends at {End}, and a new "
            + "one begins with a snapshot"
    )]
    private partial void LogGap(uint group, int timeline, string end);

    [LoggerMessage(Level = LogLevel.Warning, Message = "The archive needs attention. Clients are not affected. {Reason}")]
    private partial void LogFailed(string reason);

    [LoggerMessage(Level = LogLevel.Information, Message = "The archive works again")]
    private partial void LogRecovered();
}
