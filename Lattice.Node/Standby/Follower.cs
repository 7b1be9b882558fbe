using Lattice.Archive.Format;
using Lattice.Archive.Timelines;
using Lattice.Client.Core.Applications;
using Lattice.Core.Histories;
using Lattice.Core.Replay;
using Lattice.Protocol.Threading;

namespace Lattice.Node.Standby;

/// <summary>Replays the segments of one timeline on the state in the data directory.</summary>
internal sealed class Follower : IDisposable
{
    // The request goes on afterwards. A source that hangs must not keep the node from its orders.
    private static readonly TimeSpan LongestWait = TimeSpan.FromSeconds(5);

    private readonly StandbyDirectory _directory;
    private readonly TimeProvider _time;
    private readonly TimeMargin _margin = new();
    private Task<Segment?>? _fetching;
    private ulong _completeMs;

    /// <param name="state">The state that the directory names. The follower owns it.</param>
    public Follower(StandbyDirectory directory, FollowedState state, TimeProvider time)
    {
        (_directory, State, _time) = (directory, state, time);
        (NextSegment, UntilMs, MatchedMs) = directory.File.Checkpoint;
        _completeMs = UntilMs;
        state.Writing = NoteMembership;
        state.Writing += NoteErasure;
    }

    public FollowedState State { get; }

    public long NextSegment { get; private set; }

    /// <inheritdoc cref="StandbyStatus.UntilMs"/>
    public ulong UntilMs { get; private set; }

    /// <inheritdoc cref="StandbyStatus.MatchedMs"/>
    public ulong MatchedMs { get; private set; }

    /// <summary>The segment with which a standby has closed the timeline, once the replay has reached it.</summary>
    public Segment? Closing { get; private set; }

    /// <summary>Whether the last attempt has found no next segment.</summary>
    public bool IsAtEnd { get; private set; }

    /// <summary>Whether the last attempt has ended before the source has answered.</summary>
    public bool LacksAnswer { get; private set; }

    /// <summary>Whether the files may still have the bytes of an erased grain. That covers two daily purges.</summary>
    public bool HasRecentErasure => _directory.File.ErasedMs > Moment.Before(UntilMs, TimeSpan.FromDays(3));

    /// <summary>Null below the feature level of histories.</summary>
    public History? History => Loaded.Timeline.History ?? State.RecordedHistory;

    /// <inheritdoc cref="LoadedState.ReachedMs"/>
    public ulong ReachedMs => Loaded.ReachedMs;

    private LoadedState Loaded => _directory.File.State!;

    /// <summary>Replays the next segment, unless it has a write after a time. Returns whether it has.</summary>
    /// <param name="isFinal">Whether the state is to end at that time. Then a segment is also replayed in part.</param>
    /// <exception cref="ArchiveException">The segment does not open.</exception>
    /// <exception cref="ReplayException">An entry is missing, or a digest differs.</exception>
    public async Task<bool> TryReplayNextAsync(Timeline timeline, ulong boundMs, bool isFinal)
    {
        if (await FetchAsync(timeline) is not { } segment || Closing is not null)
        {
            return false;
        }

        ulong latestMs = segment.Entries.Select(entry => entry.TimeMs).DefaultIfEmpty().Max();
        if (latestMs > boundMs && !(isFinal && _completeMs < boundMs))
        {
            return false;
        }

        _fetching = timeline.FindAsync(NextSegment + 1);
        TaskWaits.Observe(_fetching);
        Replay(segment, Math.Min(latestMs, boundMs), untilMs: isFinal ? boundMs : ulong.MaxValue);
        return true;
    }

    public void SaveCheckpoint()
    {
        var reached = new Checkpoint(State.WaitingSegment ?? NextSegment, UntilMs, MatchedMs);
        State.Flush();
        _directory.Save(_directory.File with { Checkpoint = reached });
    }

    /// <summary>Makes the state durable as it is, for a promotion. Returns null if a slot is in no group or in two.</summary>
    public StandbyCut? TryCut(PromotionOrder request, bool isCurrent)
    {
        bool isPaused = isCurrent && request.AtMs is null && Closing?.Marks.HasFlag(SegmentMarks.Paused) == true;
        bool isComplete = isPaused && State.TryReachPause(History!.Id);
        UntilMs = isComplete ? Math.Max(UntilMs, _completeMs) : UntilMs;
        SaveCheckpoint();
        return State.IsWhole ? new StandbyCut(request.Seal, request.AtMs, UntilMs, isComplete, History!, State.Ends) : null;
    }

    public void Dispose() => State.Dispose();

    /// <summary>A segment that has to wait is kept. One that was missing while the last one was replayed may exist now.</summary>
    private async Task<Segment?> FetchAsync(Timeline timeline)
    {
        LacksAnswer = false;
        Segment? segment = _fetching is null ? null : await AwaitAnswerAsync(_fetching);
        if (segment is null && !LacksAnswer)
        {
            segment = await AwaitAnswerAsync(timeline.FindAsync(NextSegment));
        }

        if (LacksAnswer)
        {
            return null;
        }

        _fetching = Task.FromResult(segment);
        IsAtEnd = segment is null;
        Closing = segment?.Marks.HasFlag(SegmentMarks.Closed) == true ? segment : null;
        return segment;
    }

    private async Task<Segment?> AwaitAnswerAsync(Task<Segment?> request)
    {
        TaskWaits.Observe(request);
        await request.WaitAtMostAsync(LongestWait, _time);
        LacksAnswer = !request.IsCompleted;
        _fetching = LacksAnswer ? request : null;
        return LacksAnswer ? null : await request;
    }

    private void Replay(Segment segment, ulong reachedMs, ulong untilMs)
    {
        if (reachedMs > Loaded.ReachedMs)
        {
            _directory.Save(_directory.File with { State = Loaded with { ReachedMs = reachedMs } });
        }

        State.Replay(segment.Entries, segment.Number, segment.CompleteMs, untilMs);
        NextSegment++;
        _completeMs = Math.Max(_completeMs, segment.CompleteMs);
        ulong committedMs = Math.Min(Math.Min(_completeMs, untilMs), (State.WaitingMs - 1) ?? ulong.MaxValue);
        UntilMs = Math.Max(UntilMs, Moment.Before(committedMs, _margin.After(segment)));
        MatchedMs = State.IsProven ? UntilMs : MatchedMs;
    }

    private void NoteErasure(ReadOnlySpan<byte> written, ReadOnlySpan<byte> value)
    {
        if (ProviderRecords.IsKeyOfErasure(written) && _directory.File.ErasedMs != Loaded.ReachedMs)
        {
            _directory.Save(_directory.File with { ErasedMs = Loaded.ReachedMs });
        }
    }

    private void NoteMembership(ReadOnlySpan<byte> written, ReadOnlySpan<byte> value)
    {
        if (!ProviderRecords.IsMembership(written, value))
        {
            return;
        }

        byte[] key = written.ToArray();
        if (!Array.Exists(Loaded.Memberships, known => known.AsSpan().SequenceEqual(key)))
        {
            _directory.Save(_directory.File with { State = Loaded with { Memberships = [.. Loaded.Memberships, key] } });
        }
    }
}
