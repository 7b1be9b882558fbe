using Lattice.Archive.Format;
using Lattice.Archive.Timelines;

namespace Lattice.Node.Standby;

/// <summary>The end of the timeline that a primary writes, as a promotion reads and closes it.</summary>
internal sealed class TimelineTail(Timeline timeline)
{
    private const int MostStepsBack = 16;

    private Segment? _last;

    /// <summary>Returns the last segment, without its entries. One that is damaged has the times of an earlier one, and no marks.</summary>
    /// <exception cref="ArchiveException">None of the last segments opens, as with a wrong key.</exception>
    public async Task<Segment> ReadAsync()
    {
        long last = await timeline.FindLastAsync() ?? throw new ArchiveException($"Timeline {timeline.Number} has lost its segments.");
        for (long number = last; _last?.Number != last; number--)
        {
            try
            {
                Segment read = await timeline.ReadAsync(number);
                _last = read with { Number = last, Entries = [], Marks = number == last ? read.Marks : SegmentMarks.None };
            }
            catch (ArchiveException) when (number > Math.Max(0, last - MostStepsBack))
            {
                // An earlier one tells as much about what a replay can reach.
            }
        }

        return _last;
    }

    /// <summary>Returns false if the primary has written another segment first.</summary>
    public async Task<bool> TryCloseAfterAsync(Segment last) =>
        last.Marks.HasFlag(SegmentMarks.Closed)
        || await timeline.AppendAsync(last with { Number = last.Number + 1, Marks = last.Marks | SegmentMarks.Closed });
}
