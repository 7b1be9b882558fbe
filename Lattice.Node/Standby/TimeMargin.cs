using Lattice.Archive.Format;

namespace Lattice.Node.Standby;

/// <summary>
/// While the clock of a group is ahead, the archive gives its writes a later time than that of their acknowledgement. So a standby has to
/// promise an earlier moment than the archive's. That is the case after a promotion from a site whose clocks were ahead.
/// </summary>
internal sealed class TimeMargin
{
    // The clocks of nodes may differ by this much anyway.
    private const ulong UsualAheadMs = 500;

    // A group's clock catches up by this part of the time.
    private const int CatchingUp = 16;

    /// <summary>The archiver ends a timeline whose times would be more inexact than this.</summary>
    public static readonly TimeSpan LargestError = TimeSpan.FromSeconds(8);

    // A smaller lead may not show in the segments, because it has passed when the entries are collected.
    private static readonly TimeSpan HiddenLead = TimeSpan.FromSeconds(2);

    private ulong? _aheadAtMs;

    /// <summary>Returns the moment that a promotion promises, if the nodes report a time.</summary>
    public static ulong PromiseFor(ulong untilMs) => Moment.Before(untilMs, HiddenLead);

    /// <summary>Returns the margin for the times up to the end of the next segment, if a segment has shown a lead.</summary>
    public TimeSpan After(Segment next)
    {
        _aheadAtMs = next.Entries.Any(entry => entry.AheadMs > UsualAheadMs) ? next.CompleteMs : _aheadAtMs;
        return _aheadAtMs >= Moment.Before(next.CompleteMs, CatchingUp * LargestError) ? LargestError : TimeSpan.Zero;
    }
}
