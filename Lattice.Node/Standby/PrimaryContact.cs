using Lattice.Archive.Format;
using Lattice.Archive.Timelines;
using Lattice.Node.Hosting;

namespace Lattice.Node.Standby;

/// <summary>
/// Sends the primary a note from time to time. Its answer shows that it would notice a promotion, which it does not in a copy of its
/// archive. The answer also has the primary's time.
/// </summary>
internal sealed class PrimaryContact(StandbyPolicy policy, TimeProvider time)
{
    // Within a cluster, the clocks of two archivers may differ as much.
    private const long ToleranceMs = 5_000;

    // One segment may have been on its way before the note.
    private const int SegmentsWithoutAnswer = 2;

    private static readonly TimeSpan UsualPause = TimeSpan.FromHours(1);

    private ulong _timeline;
    private PromotionNotes? _notes;
    private long? _readAt;
    private long? _askedAt;
    private long _askedAtSegment;
    private (long Segment, long At) _grown = (0, time.GetTimestamp());
    private ClockReading? _clock;

    /// <summary>Whether the last note has no answer yet.</summary>
    public bool IsWaiting { get; private set; }

    public bool HasHadAnswer => _clock is not null;

    public bool IsOverdue => IsWaiting && time.GetElapsedTime(_askedAt!.Value) > policy.Source.Interval;

    /// <summary>Whether the primary goes on writing, and does not answer.</summary>
    public bool IsUnheard =>
        IsWaiting
        && _grown.Segment >= _askedAtSegment + SegmentsWithoutAnswer
        && time.GetElapsedTime(_askedAt!.Value) > 2 * policy.Source.Interval
        && time.GetElapsedTime(_grown.At) < policy.LongestSilence;

    /// <summary>
    /// Whether the source may be a copy of the archive of a running primary: that has never answered, and may add a further segment.
    /// </summary>
    public bool MayReadCopy => !HasHadAnswer && time.GetElapsedTime(_grown.At) < policy.LongestSilence;

    /// <summary>By how much this clock is certain to be ahead of the primary's, or behind if negative; 0 within the tolerance.</summary>
    public long ClockErrorMs
    {
        get
        {
            if (_clock is not { } read)
            {
                return 0;
            }

            long sinceMs = (long)Moment.Of(time.GetUtcNow()) - (long)read.PrimaryMs;
            long leastMs = sinceMs - (long)time.GetElapsedTime(read.NotBefore).TotalMilliseconds;
            long mostMs = sinceMs - (long)time.GetElapsedTime(read.NotAfter).TotalMilliseconds;
            return leastMs > ToleranceMs ? leastMs
                : mostMs < -ToleranceMs ? mostMs
                : 0;
        }
    }

    /// <summary>By how much the primary's times may be ahead of this clock; 0 within the tolerance.</summary>
    public ulong PrimaryLeadMs => ClockErrorMs is < 0 and var behindMs ? (ulong)(ToleranceMs - behindMs) : 0;

    private bool IsDue =>
        _askedAt is not { } at || time.GetElapsedTime(at) >= (ClockErrorMs == 0 || IsWaiting ? UsualPause : policy.Source.LongestPause);

    /// <param name="isPromoting">Whether the answers to a promotion are to be read too.</param>
    public async Task StepAsync(SourceWatch source, bool isPromoting)
    {
        if (source is not { Survey: { Current: { } current, Seal: null }, LastSegment: { } segment })
        {
            return;
        }

        if (_timeline != current.Header.Id)
        {
            (_timeline, _notes, _askedAt, IsWaiting) = (current.Header.Id, null, null, false);
        }

        _grown = _grown.Segment == segment ? _grown : (segment, time.GetTimestamp());
        if (IsDue)
        {
            await AskAsync(current);
        }
        else if (IsWaiting || isPromoting)
        {
            await ReadAsync();
        }
    }

    private async Task AskAsync(Timeline current)
    {
        (_notes, _readAt) = ((await current.WithKeyOfWriterAsync()).OpenNotes(), null);
        await ReadAsync();

        // A request is answered too, and must stay the last note.
        if (_notes.Last is { IsRequest: true } || await _notes.TryAppendAsync(PromotionNote.Greeting))
        {
            (_askedAt, _askedAtSegment, IsWaiting) = (time.GetTimestamp(), await current.FindLastAsync() ?? 0, true);
        }
    }

    private async Task ReadAsync()
    {
        (long began, long before) = (time.GetTimestamp(), _notes!.Number);
        if (await _notes.ReadAsync() is { IsAnswer: true } answer && _notes.Number != before && _readAt is { } absentAt)
        {
            (_clock, IsWaiting) = (new ClockReading(answer.AnsweredMs, absentAt, time.GetTimestamp()), false);
        }

        _readAt = began;
    }

    /// <summary>The primary's clock has shown a time between two moments of this node's monotonic clock.</summary>
    private sealed record ClockReading(ulong PrimaryMs, long NotBefore, long NotAfter);
}
