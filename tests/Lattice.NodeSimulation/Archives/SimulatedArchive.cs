using System.Text;
using Lattice.Archive.Format;
using Lattice.Archive.Replay;
using Lattice.Archive.Timelines;
using Lattice.Core.Consensus;
using Lattice.Core.Histories;
using Lattice.Core.Replay;
using Lattice.Node.Hosting;
using Lattice.NodeSimulation.Applications;
using Lattice.NodeSimulation.Operators;

namespace Lattice.NodeSimulation.Archives;

/// <summary>The archive of a run. Restores random moments of it, and compares them with what the applications had done by then.</summary>
internal sealed class SimulatedArchive
{
    private const int Moments = 6;

    private readonly SimulatedCluster _cluster;
    private readonly SeededRandom _random;
    private readonly SimulatedBucket _bucket;
    private readonly ArchiveKeys _keys;
    private readonly ArchiveRoot _root;
    private readonly long _logBytesPerSnapshot;
    private readonly TimeSpan _margin;
    private int _firstTimeline;
    private ulong _beganMs;

    public SimulatedArchive(SimulatedCluster cluster, TimeSpan clockSkew, SeededRandom random)
    {
        (_cluster, _random, _bucket) = (cluster, random, new SimulatedBucket(cluster, random.Fork()));
        _keys = random.Chance(0.3) ? new ArchiveKeys([new byte[ArchiveKeys.KeyBytes]]) : ArchiveKeys.None;
        _root = new ArchiveRoot(new ObjectStore(_bucket.Connect(process: null), cluster.Clock, default), () => _keys);
        _logBytesPerSnapshot = random.Pick([20_000, 1L << 30]);
        _margin = TimeSpan.FromSeconds(1) + clockSkew;
    }

    private ulong NowMs => Moment.Of(_cluster.Clock.GetUtcNow());

    public ArchivePolicy PolicyOf(NodeProcess process) =>
        new("the bucket", () => _bucket.Connect(process), () => _keys, TimeSpan.FromDays(1))
        {
            Interval = TimeSpan.FromMilliseconds(500),
            LogBytesPerSnapshot = _logBytesPerSnapshot,
            GapAfter = TimeSpan.FromSeconds(6),
            CleanupInterval = TimeSpan.FromSeconds(5),
        };

    /// <summary>Waits until the present history can be restored. After a restore of the cluster, that needs a new timeline.</summary>
    public async Task BeginAsync() => _beganMs = (await WaitUntilAsync(NowMs)).Max(range => range.FromMs)!.Value;

    public async Task DisturbAsync(CancellationToken stop)
    {
        for (_bucket.HasFaults = true; !stop.IsCancellationRequested; _bucket.IsAway = !_bucket.IsAway && _random.Chance(0.3))
        {
            await _cluster.DelayAsync(_random.Between(100, 2_000));
        }

        (_bucket.HasFaults, _bucket.IsAway) = (false, false);
    }

    /// <summary>Checks moments up to the end of the applications' work, and returns them as backups.</summary>
    public async Task<List<Backup>> CheckAsync(Bank bank, ulong endMs, int history)
    {
        List<TimelineRange> ranges = await WaitUntilAsync(Math.Max(endMs, _beganMs));
        _firstTimeline = ranges[^1].Timeline.Number + 1;
        ranges.ForEach(range => _cluster.Coverage.Count($"archive: timelines after {range.Timeline.Header.Cause}"));
        var backups = new List<Backup>();
        for (int i = 0; i < Moments; i++)
        {
            ulong atMs = (ulong)_random.Between((long)_beganMs, (long)Math.Max(endMs, _beganMs));
            if (ranges.FindLast(range => range.FromMs <= atMs && atMs <= range.ToMs) is { } found)
            {
                backups.Add(await RestoreAsync(found.Timeline, atMs, bank, history));
            }
            else if (ranges.Skip(1).All(range => range.Timeline.Header.Cause is not (TimelineCause.Gap or TimelineCause.Clock)))
            {
                throw new SimulationFailure($"The archive does not have {Moment.Text(atMs)}, and shows no gap.");
            }
        }

        return backups;
    }

    private async Task WaitForHistoryAsync(ulong history)
    {
        while (!(await ListAsync()).Exists(range => range.HasSegments && IsOf(range.Timeline, history)))
        {
            await _cluster.DelayAsync(500);
        }
    }

    /// <summary>Below the feature level of histories, a recovery shows only as a further timeline.</summary>
    public async Task WaitForRecoveryAsync(History? history)
    {
        await WaitForHistoryAsync(history?.Id ?? 0);
        while (history is null && (await ListAsync()).Count(range => range.HasSegments) < 2)
        {
            await _cluster.DelayAsync(500);
        }
    }

    /// <summary>Checks that <c>--at latest</c> picks the cluster's history, or else refuses.</summary>
    public async Task CheckLatestAsync(ulong history)
    {
        await WaitForHistoryAsync(history);
        try
        {
            Timeline latest = TimelineSelection.Latest(await ListAsync()).Timeline;
            _cluster.Coverage.Count("histories: latest moments found");
            if (!IsOf(latest, history))
            {
                throw new SimulationFailure($"The latest moment of the archive is in timeline {latest.Number}, which is abandoned.");
            }
        }
        catch (ArchiveException e)
        {
            bool isAmbiguous = e.Message.Contains("ambiguous", StringComparison.Ordinal);
            _cluster.Coverage.Count($"histories: latest moments {(isAmbiguous ? "ambiguous" : "without a snapshot yet")}");
        }
    }

    private static bool IsOf(Timeline timeline, ulong history) => History.Match(timeline.Header.History?.Id ?? 0, history);

    private async Task<List<TimelineRange>> ListAsync() =>
        await TimelineRange.OfAllAsync(await _root.ListAsync(damage => throw new SimulationFailure(damage)));

    private async Task<List<TimelineRange>> WaitUntilAsync(ulong atMs)
    {
        while (true)
        {
            List<TimelineRange> ranges = await ListAsync();
            ranges.RemoveAll(range => range.Timeline.Number < _firstTimeline);
            if (ranges is [.., { IsRestorable: true } last] && last.ToMs >= atMs)
            {
                return ranges;
            }

            await _cluster.DelayAsync(500);
        }
    }

    private async Task<Backup> RestoreAsync(Timeline timeline, ulong atMs, Bank bank, int history)
    {
        var scratch = new Machine(0, _cluster.Clock, _random.Fork(), new Coverage());
        scratch.Disk.CreateDirectory("/scratch");
        using RestoredState state = await ReplayAsync(timeline, atMs, scratch);
        DateTimeOffset reached = Moment.ToTime(state.Info.CreatedMs);
        _cluster.Trace.Line(0, $"OPERATOR restores {Moment.Text(atMs)} of timeline {timeline.Number}, and reaches {reached:mm:ss.fff}");
        _cluster.Coverage.Count($"archive: moments restored{(atMs - state.Info.CreatedMs > 1000 ? ", more than a second early" : "")}");
        Period period = bank.PeriodOf(Moment.ToTime(atMs) - _margin, Moment.ToTime(atMs) + _margin);
        int[] transfers = bank.TransfersIn(
            state.Records([]).ToDictionary(r => Encoding.UTF8.GetString(r.Key.Span), r => Encoding.UTF8.GetString(r.Record.Value.Span))
        );

        // etcd's keys can only be read in a cluster, after one of these backups is restored.
        if (period.Contradict(new Contents([.. transfers], period.Acknowledged.Count)) is { } contradiction)
        {
            throw new SimulationFailure($"In the archive at {Moment.Text(atMs)}, {contradiction}.");
        }

        return Backup.Of(state, period, history);
    }

    /// <summary>Replays some moments in steps: each attempt is interrupted, and the next continues from what it has left.</summary>
    private async Task<RestoredState> ReplayAsync(Timeline timeline, ulong atMs, Machine scratch)
    {
        if (atMs % 4 != 0)
        {
            return await Replay(journal: null, steps: -1).RestoreAsync(atMs);
        }

        (uint, LogPosition, UInt128)[] whole;
        using (RestoredState straight = await Replay(journal: null, steps: -1).RestoreAsync(atMs))
        {
            whole = [.. straight.Groups];
        }

        for (int steps = 1; ; steps++)
        {
            try
            {
                var journal = new ReplayJournal(scratch.Disk, "/scratch", _cluster.Clock, TimeSpan.Zero);
                bool hasCheckpoint = scratch.Disk.List("/scratch").Any(name => name.StartsWith("checkpoint", StringComparison.Ordinal));
                RestoredState state = await Replay(journal, steps).RestoreAsync(atMs);
                _cluster.Coverage.Count($"archive: replays continued {(hasCheckpoint ? "at a checkpoint" : "at the snapshot")}");
                return state.Groups.SequenceEqual(whole)
                    ? state
                    : throw new SimulationFailure($"A continued replay to {Moment.Text(atMs)} has another state than a whole one.");
            }
            catch (OperationCanceledException)
            {
                // The next attempt may take one more step.
            }
        }

        PointInTime Replay(ReplayJournal? journal, int steps) => new(timeline, scratch.Disk, "/scratch", () =>
            {
                scratch.Store.Wipe();
                return scratch.Store.Open();
            }) { Journal = journal, Progress = (_, _) => new CancellationToken(canceled: --steps == 0).ThrowIfCancellationRequested() };
    }
}
