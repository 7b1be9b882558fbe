using Lattice.Archive.Format;
using Lattice.Archive.Targets;
using Lattice.Archive.Timelines;
using Lattice.Core.Histories;
using Lattice.Node.Hosting;
using Lattice.Node.Status;
using Lattice.Node.Withdrawals;
using Microsoft.Extensions.Hosting;

namespace Lattice.Node.Archiving;

/// <summary>
/// Writes the archive while this node leads the system group (<c>docs/internals/archive.md</c>). It keeps nothing that the target does not
/// have: after any failure, it or the next leader reads from there where to continue.
/// </summary>
internal sealed class Archiver(
    NodeInfo node,
    ArchivedCluster cluster,
    SnapshotBarrier barrier,
    PauseRecords pauses,
    StandbyRequests requests,
    ArchiveState state,
    ArchiveLog log,
    ArchivedHistories histories,
    FlushRequests flushes,
    SnapshotRequests snapshots,
    NodeWithdrawals withdrawals
) : BackgroundService
{
    private TimelineEnd? _ended;
    private Handover? _handover;
    private int _failedCaptures;

    private ArchivePolicy Policy => node.Archive!;

    /// <inheritdoc/>
    protected override async Task ExecuteAsync(CancellationToken stoppingToken)
    {
        while (node.Archive is not null && !stoppingToken.IsCancellationRequested)
        {
            TimeSpan pause = Policy.Pause;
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
                log.ReportArchiver(stoppingToken.IsCancellationRequested ? state.Failure : log.DescribeFailedWrite(e));
                pause = Policy.Interval;
            }

            await flushes.PauseAsync(pause, stoppingToken);
        }
    }

    private async Task ArchiveAsync(CancellationToken stopping)
    {
        using var ended = CancellationTokenSource.CreateLinkedTokenSource(stopping);
        using IArchiveTarget target = Policy.OpenTarget();
        var root = new ArchiveRoot(new ObjectStore(target, cluster.Time, ended.Token), Policy.LoadKeys);
        state.ReadKeys();
        if (await TimelineChoice.FindAsync(root, cluster, state, histories, _ended) is not { } choice)
        {
            return;
        }

        await RequireNoPromotionAsync(choice);
        WithdrawClaim(choice);
        History? history = cluster.History;
        ClusterCapture? first = null;
        if (choice.Cause is not null && (first = await CaptureAsync(stopping)) is null)
        {
            return;
        }

        if ((first is null ? choice.Own : await BeginAsync(root, choice, first, history)) is not { } own)
        {
            return;
        }

        state.SeenTimeline = own.Timeline.Number;
        var check = new ChainCheck(cluster, Policy, root, own.Timeline, state, log);
        var upkeep = new TimelineUpkeep(
            cluster,
            Policy,
            root,
            own.Timeline,
            check,
            new SnapshotSchedule(cluster, barrier, Policy, own.Timeline, state, snapshots),
            withdrawals
        );
        Handover handover = _handover = new Handover(cluster, Policy, own.Timeline, requests, pauses, log);
        Task handingOver = handover.RunAsync(ended.Token);
        try
        {
            if (first is not null)
            {
                upkeep.Start(first);
            }

            var publisher = new WithdrawalPublisher(withdrawals, root, own.Timeline.Header.ClusterId, Policy, cluster.Time);
            var writer = new TimelineWriter(cluster, Policy, own, upkeep, state, log, flushes, handover, publisher);
            _ended = await writer.RunAsync(ended.Token) is { } cause ? new TimelineEnd(own.Timeline.Header.Id, cause) : _ended;
        }
        finally
        {
            await ended.CancelAsync();
            await Task.WhenAll(upkeep.Running, handingOver).WaitAsync(stopping).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }
    }

    /// <summary>
    /// A new timeline takes the number of the seal, and so defeats a promotion. That is right unless the closed one has all writes, which
    /// only the node that has archived the present pause there can know.
    /// </summary>
    private async Task RequireNoPromotionAsync(TimelineChoice choice)
    {
        if (choice.Own is not { IsClosed: true, Timeline: var closed } || _handover?.TimelineId != closed.Header.Id)
        {
            return;
        }

        bool HasAllWrites() => _handover.Present is { IsArchived: true };
        if (
            HasAllWrites()
            && cluster.HasHistoryOf(closed.Header)
            && await requests.AnswerAsync(closed.Header.Id, closed.OpenNotes(), HasAllWrites)
        )
        {
            throw new ArchiveException(
                $"A standby has closed timeline {closed.Number} for its promotion. If that is given up, this cluster begins another "
                    + "timeline within a minute."
            );
        }
    }

    /// <summary>The moment that the status has shown so far may be in the future, or in a timeline that is gone.</summary>
    private void WithdrawClaim(TimelineChoice choice)
    {
        if (choice.Own is null && state is { SeenTimeline: > 0, NewestMs: > 0 })
        {
            log.ReportLoss($"Timeline {state.SeenTimeline} is missing, or cannot be read.", cluster.NowMs);
        }

        bool isValid = choice is { Own: not null, Cause: not TimelineCause.Clock };
        state.NewestMs = isValid ? Math.Min(state.NewestMs, choice.Own!.Last.CompleteMs) : 0;
    }

    private async Task<ClusterCapture?> CaptureAsync(CancellationToken stopping)
    {
        ClusterCapture? capture = await ClusterCapture.TryOpenAsync(cluster, barrier);
        _failedCaptures = capture is null ? _failedCaptures + 1 : 0;
        if (_failedCaptures >= 3)
        {
            log.ReportArchiver("A new timeline waits for a snapshot of all groups. Each needs a leader, and free disk space.");
        }

        // Each attempt holds the transactions.
        await Task.Delay(capture is null ? Policy.Interval : TimeSpan.Zero, cluster.Time, stopping);
        return capture;
    }

    /// <summary>Returns null if another node was faster.</summary>
    private async Task<OwnTimeline?> BeginAsync(ArchiveRoot root, TimelineChoice choice, ClusterCapture first, History? history)
    {
        var header = new TimelineHeader(
            cluster.NewId(),
            cluster.Catalog.ClusterId,
            node.ClusterName,
            first.TakenMs,
            root.Encrypts,
            choice.Cause!.Value,
            choice.Own?.Timeline.Number ?? 0,
            history
        );
        var start = new Segment
        {
            CompleteMs = first.BeganMs,
            Incarnations = cluster.Incarnations,
            Ends = first.Positions,
        };
        if (!cluster.HasHistoryOf(header))
        {
            // A group was recovered during the capture.
            return null;
        }

        if (await root.BeginAsync(choice.NextNumber, header) is not { } timeline || !await timeline.AppendAsync(start))
        {
            return null;
        }

        if (choice.Own is { HasDamagedEnd: true, Timeline.Number: var damaged })
        {
            log.ReportLoss($"The last segments of timeline {damaged} cannot be read.", cluster.NowMs);
        }

        log.TimelineBegins(timeline.Number, Policy.Address, header.Cause);
        return new OwnTimeline(timeline, start, HasDamagedEnd: false);
    }
}
