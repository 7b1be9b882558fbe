using Lattice.Archive.Format;

namespace Lattice.Node.Standby;

/// <summary>
/// While the clock of a group is ahead, the archive gives its writes a later time than that of their acknowledgement. So a standby has to
/// promise an earlier moment than the archive's. That is the case after a promotion from a site whose clocks were ahead.
/// </summary>
/// <param name="promotedMs">The time at which the primary was promoted; null if it was not.</param>
internal sealed class TimeMargin(ulong? promotedMs)
{
    // The clocks of nodes may differ by this much anyway.
    private const ulong UsualAheadMs = 500;

    // A group's clock catches up by this part of the time.
    private const int CatchingUp = 16;

    // The archiver ends a timeline whose times would be more inexact than this.
    private static readonly TimeSpan LargestError = TimeSpan.FromSeconds(8);

    // A smaller lead may not show in the segments, because it has passed when the entries are collected.
    private static readonly TimeSpan HiddenLead = TimeSpan.FromSeconds(2);

    private ulong? _aheadAtMs;

    /// <summary>Returns by how much the times may be too late, up to the end of the next segment.</summary>
    public TimeSpan After(Segment next)
    {
        _aheadAtMs = next.Entries.Any(entry => entry.AheadMs > UsualAheadMs) ? next.CompleteMs : _aheadAtMs;
        return Lasts(LargestError, _aheadAtMs) ? LargestError
            : Lasts(HiddenLead, promotedMs) ? HiddenLead
            : TimeSpan.Zero;

        bool Lasts(TimeSpan lead, ulong? sinceMs) => sinceMs >= Moment.Before(next.CompleteMs, CatchingUp * lead);
    }
}
