using Lattice.Archive.Format;
using Lattice.Archive.Timelines;
using Lattice.Core.Disk;
using Lattice.Core.Replay;
using Lattice.Core.Snapshots;
using Lattice.Core.State;
using Lattice.Core.Storage;
using Lattice.Core.Wire;

namespace Lattice.Archive.Replay;

/// <summary>Builds the state of a cluster at a moment of a timeline. The same moment gives the same state on every machine.</summary>
/// <param name="disk">Has the scratch folder.</param>
/// <param name="scratch">A folder for the snapshot's file.</param>
/// <param name="createEngine">Returns an empty engine. The one before it is disposed by then.</param>
public sealed class PointInTime(Timeline timeline, IDisk disk, string scratch, Func<IStateEngine> createEngine)
{
    // A consistent state may be earlier than the moment, by the difference of the leaders' clocks.
    private static readonly TimeSpan Tolerance = TimeSpan.FromSeconds(5);

    // Far enough for the cause of an entry, and for several segments, which may be a minute apart.
    private const ulong LookAheadMs = 5 * 60_000;

    private readonly HashSet<(uint Group, ulong Index)> _invented = [];
    private long _bytes;

    /// <summary>Is called with the bytes that were read so far, and the moment that they reach.</summary>
    public Action<long, ulong>? Progress { get; init; }

    /// <summary>Is called with each failure that does not end the replay.</summary>
    public Action<string>? Warn { get; init; }

    /// <summary>Null: an interrupted replay begins again.</summary>
    public ReplayJournal? Journal { get; init; }

    private string SnapshotPath => Path.Combine(scratch, "archived.snap");

    /// <exception cref="ArchiveException">The moment cannot be restored. The message has the last one that can.</exception>
    public async Task<RestoredState> RestoreAsync(ulong atMs)
    {
        ReplayProgress fetched = await FetchSnapshotAsync(atMs);
        RestoredState state = await ReplayToWholeLayoutAsync(fetched, atMs);
        if (FallsShort(state, atMs))
        {
            state.Dispose();
            if (!await FindsInventedStepsAsync(fetched, atMs))
            {
                throw Inconsistent();
            }

            // The first replay may have replaced the checkpoint from which it began.
            state = await ReplayToWholeLayoutAsync(fetched with { Checkpoint = null }, atMs);
        }

        if (FallsShort(state, atMs))
        {
            state.Dispose();
            throw Inconsistent();
        }

        return state;

        ArchiveException Inconsistent() =>
            Unreachable("The groups have no consistent state at that time.", Math.Max(state.Info.CreatedMs, fetched.Snapshot.TakenMs));
    }

    /// <summary>Reports the changes of all records until a moment, from the last snapshot before another one.</summary>
    /// <exception cref="ArchiveException">The changes so far are not all, and the last of them may be wrong.</exception>
    public async Task TraceAsync(ulong sinceMs, ulong untilMs, Action<ulong, Effect> changed)
    {
        using RestoredState state = (await ReplayAsync(await FetchSnapshotAsync(sinceMs), untilMs, changed)).State;
        if (FallsShort(state, untilMs))
        {
            Warn?.Invoke(
                $"Changes after {Moment.Text(state.Info.CreatedMs)} may be missing: a transaction of that time depends on later entries."
            );
        }
    }

    private static bool FallsShort(RestoredState state, ulong atMs) => state.Info.CreatedMs < Moment.Before(atMs, Tolerance);

    private static ArchiveException Unreachable(string cause, ulong? lastMs, Exception? inner = null) =>
        new(
            lastMs is { } last
                ? $"{cause} The last moment before it that can be restored is {Moment.Text(last)}."
                : $"{cause} No earlier moment of this timeline can be restored.",
            inner
        );

    private void Advance(ClusterReplay replay, ulong untilMs, ulong completeMs)
    {
        replay.Advance(untilMs);
        while (replay.FindInvented(untilMs, ClusterReplay.OverdueAt(completeMs)) is var (group, timeMs))
        {
            Warn?.Invoke(
                $"At {Moment.Text(timeMs)}, group {group} has executed a step of a transaction whose earlier steps are in no group. "
                    + "Its client has not followed the protocol. The step is replayed as the cluster has executed it."
            );
            replay.Advance(untilMs);
        }
    }

    private async Task<RestoredState> ReplayToWholeLayoutAsync(ReplayProgress fetched, ulong atMs)
    {
        (RestoredState state, ulong? movedMs) = await ReplayAsync(fetched, atMs, changed: null);
        while (movedMs is { } changeOfSlotsMs)
        {
            // The leaders' clocks differ, so the catalog was ahead of a move of slots or behind it. The moment before may be whole.
            state.Dispose();
            (state, movedMs) = await ReplayAsync(fetched, changeOfSlotsMs - 1, changed: null);
        }

        return state;
    }

    /// <summary>Only a replay beyond a moment tells whether the entries that wait at that moment have a cause.</summary>
    private async Task<bool> FindsInventedStepsAsync(ReplayProgress fetched, ulong atMs)
    {
        int known = _invented.Count;
        try
        {
            (await ReplayAsync(fetched, atMs + LookAheadMs, changed: null)).State.Dispose();
        }
        catch (ArchiveException)
        {
            // The timeline ends before that. What the replay has found until then holds.
        }

        return _invented.Count > known;
    }

    /// <summary>Fetches the newest snapshot up to a moment whose objects are intact.</summary>
    private async Task<ReplayProgress> FetchSnapshotAsync(ulong atMs)
    {
        var failures = new List<string>();
        foreach (SnapshotName snapshot in (await timeline.ListSnapshotsAsync()).Where(snapshot => snapshot.TakenMs <= atMs).Reverse())
        {
            try
            {
                var download = new SnapshotDownload(timeline, disk, SnapshotPath) { Journal = Journal };
                ReplayProgress progress = await download.RunAsync(snapshot, atMs, bytes =>
                    Progress?.Invoke(_bytes += bytes, snapshot.TakenMs)
                );
                failures.ForEach(failure => Warn?.Invoke($"{failure} An older snapshot is used."));
                return progress;
            }
            catch (ArchiveException e)
            {
                failures.Add(e.Message);
            }
        }

        string outcome = $"Timeline {timeline.Number} has no usable snapshot until {Moment.Text(atMs)}, so it cannot restore that time.";
        throw new ArchiveException(failures is [var newest, ..] ? $"{newest} {outcome}" : outcome);
    }

    /// <summary>Returns the last moment that older snapshots reach without the segments of this one; null if there is none.</summary>
    private async Task<ulong?> FindEndBeforeAsync(SnapshotName snapshot)
    {
        try
        {
            ulong endMs = snapshot.FirstSegment == 0 ? 0 : (await timeline.ReadAsync(snapshot.FirstSegment - 1)).CompleteMs;
            return (await timeline.ListSnapshotsAsync()).Any(older => older.TakenMs <= endMs) ? endMs : null;
        }
        catch (ArchiveException)
        {
            return null;
        }
    }

    /// <returns>The state, and the time of the last change of slots if the groups do not have each of them exactly once.</returns>
    private async Task<(RestoredState State, ulong? MovedMs)> ReplayAsync(
        ReplayProgress fetched,
        ulong untilMs,
        Action<ulong, Effect>? changed
    )
    {
        SnapshotName snapshot = fetched.Snapshot;
        ReplayJournal? journal = untilMs == fetched.AtMs ? Journal : null;
        (ReplayCheckpoint start, string path) =
            journal is not null && fetched.Checkpoint is { } saved
                ? (saved, journal.PathOf(saved))
                : (new ReplayCheckpoint(snapshot.FirstSegment, 0, 0, 0), SnapshotPath);
        var segments = new SegmentStream(timeline, start.NextSegment, await timeline.FindLastAsync() ?? -1);
        var engine = new ScratchState(createEngine());
        IDisposable opened = engine;
        ulong provenMs = 0;
        try
        {
            using SnapshotFileReader file = SnapshotFile.Open(disk, path);
            var replay = new ClusterReplay(engine, file, start.LayoutChangedMs, start.Entries) { Changed = changed, Invented = _invented };
            for (ulong completeMs = start.CompleteMs; completeMs < untilMs; )
            {
                provenMs = completeMs;
                Segment segment = await segments.NextAsync();
                replay.Add(segment.Entries, segment.Number);
                Advance(replay, untilMs, segment.CompleteMs);
                engine.FlushIfFull();
                completeMs = segment.CompleteMs;
                if (journal is { IsCheckpointDue: true } && replay.IsSettled && completeMs < untilMs)
                {
                    journal.Save(
                        new ReplayCheckpoint(segment.Number + 1, completeMs, replay.LayoutChangedMs, replay.Entries),
                        replay.Parts(file.Info)
                    );
                }

                Progress?.Invoke(_bytes += segment.Entries.Sum(entry => (long)entry.Data.Length), Math.Min(completeMs, untilMs));
            }

            RestoredState state = replay.Capture(file.Info, untilMs, timeline.Number);
            opened = state;
            while (!replay.TryProve())
            {
                Segment later = await segments.NextAsync();
                replay.Add(later.Entries, later.Number);
            }

            bool isWhole = replay.LayoutChangedMs == 0 || state.Coverage.IsWhole;
            return (state, isWhole ? null : replay.LayoutChangedMs);
        }
        catch (Exception e)
        {
            opened.Dispose();
            if (e is ArchiveException or ReplayException or StateFormatException or SnapshotCorruptException)
            {
                throw Unreachable(e.Message, provenMs >= snapshot.TakenMs ? provenMs : await FindEndBeforeAsync(snapshot), e);
            }

            throw;
        }
    }
}
