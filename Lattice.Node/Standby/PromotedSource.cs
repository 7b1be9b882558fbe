using Lattice.Archive.Format;
using Lattice.Archive.Timelines;
using Lattice.Core.Consensus;

namespace Lattice.Node.Standby;

/// <summary>What one run of a promotion reads and writes in the source: its request, the closing segment and the seal.</summary>
internal sealed class PromotedSource
{
    private readonly ArchiveRoot _root;
    private readonly Member[] _askers;
    private readonly TimeProvider _time;
    private readonly TimelineTail _tail;
    private readonly PromotionNotes _notes;
    private long? _requestedAtSegment;
    private long _renewedAt;
    private PromotionNote? _answer;

    private PromotedSource(
        ArchiveRoot root,
        SourceSurvey survey,
        Timeline current,
        TimelineTail tail,
        Segment end,
        Member[] askers,
        TimeProvider time
    )
    {
        (_root, Survey, _tail, _notes, _askers, _time) = (root, survey, tail, current.OpenNotes(), askers, time);
        View = new SourceView(current.Header, survey.IsCurrentReplaced || survey.Rival is not null, FirstEnd: end, end)
        {
            PartedMs = survey.Rival?.Header.History!.Beyond(current.Header.History)[0].BeganMs ?? ulong.MaxValue,
        };
    }

    public SourceSurvey Survey { get; }

    public SourceView View { get; private set; }

    public RequestState Request =>
        (_requestedAtSegment, _answer) switch
        {
            _ when _notes.Last is { IsRequest: true } last && !IsOwn(last) => RequestState.OfOtherSite,
            (null, _) => RequestState.None,
            (_, null) => RequestState.Unanswered,
            (_, { IsPaused: true }) when View.End.Marks.HasFlag(SegmentMarks.Paused) => RequestState.Confirmed,
            _ => RequestState.Answered,
        };

    public long SegmentsSinceRequest => View.End.Number - _requestedAtSegment ?? 0;

    /// <exception cref="ArchiveException">The source cannot keep two writers apart.</exception>
    public static async Task<PromotedSource> OpenAsync(
        ArchiveRoot root,
        SourceSurvey survey,
        StandbyStatus[] nodes,
        ulong? atMs,
        TimeProvider time
    )
    {
        await root.TestWritesAsync();
        Timeline current = await survey.Current!.WithKeyOfWriterAsync();
        var tail = new TimelineTail(current, replayed: nodes.Max(node => node.NextSegment) - 1, mayLackKey: atMs is not null);
        Segment end = await tail.ReadAsync();
        return atMs > end.CompleteMs
            ? throw PromotionStart.Refused($"The archive ends at {Moment.Text(end.CompleteMs)}. Choose an earlier time, or leave --at out.")
            : new PromotedSource(root, survey, current, tail, end, [.. nodes.Select(node => node.Self)], time);
    }

    /// <summary>Returns false if another standby or the primary has taken the number of the seal.</summary>
    public async Task<bool> TryReadAsync()
    {
        if (await _root.HasAsync(Survey.NextNumber))
        {
            return false;
        }

        // The note first: the segment that it confirms is older.
        PromotionNote? last = await _notes.ReadAsync();
        if (last is null || !IsOwn(last))
        {
            (_requestedAtSegment, _answer) = (null, null);
        }
        else if (last.IsAnswer && _requestedAtSegment is not null)
        {
            _answer = last;
        }

        View = View with { End = await _tail.ReadAsync() };
        return true;
    }

    /// <summary>Returns false if another note was faster.</summary>
    public async Task<bool> TryRequestAsync()
    {
        if (!await _notes.TryAppendAsync(PromotionNote.RequestOf(_askers)))
        {
            return false;
        }

        _renewedAt = _time.GetTimestamp();
        (_requestedAtSegment, _answer) = (View.End.Number, null);
        return true;
    }

    /// <summary>The primary ends a request that is not renewed, because its command may have been killed.</summary>
    public async Task RenewIfDueAsync(TimeSpan interval)
    {
        if (
            _requestedAtSegment is not null
            && _time.GetElapsedTime(_renewedAt) >= interval
            && await _notes.TryAppendAsync(PromotionNote.RequestOf(_askers))
        )
        {
            _renewedAt = _time.GetTimestamp();
        }
    }

    /// <summary>Lets the primary serve again at once.</summary>
    public async Task WithdrawAsync()
    {
        const int Attempts = 3;
        for (int attempt = 0; _requestedAtSegment is not null && attempt < Attempts; attempt++)
        {
            if (await _notes.ReadAsync() is not { } last || !IsOwn(last) || await _notes.TryAppendAsync(PromotionNote.Greeting))
            {
                return;
            }
        }
    }

    /// <summary>Returns false if the primary has written another segment first.</summary>
    public Task<bool> TryCloseAsync() => _tail.TryCloseAfterAsync(View.End);

    public async Task<bool> TrySealAsync(TimelineHeader seal) => await _root.BeginAsync(Survey.NextNumber, seal) is not null;

    private bool IsOwn(PromotionNote note) => note.Askers.Intersect(_askers).Any();
}
