using Lattice.Archive.Format;
using Lattice.Archive.Timelines;

namespace Lattice.Node.Standby;

/// <summary>The end of the timeline that a primary writes, as a promotion reads and closes it.</summary>
/// <param name="replayed">The last segment that the standby has replayed.</param>
/// <param name="mayLackKey">Whether segments with an unknown key count as damaged.</param>
internal sealed class TimelineTail(Timeline timeline, long replayed, bool mayLackKey)
{
    private const int MostStepsBack = 16;

    private Segment? _last;

    /// <summary>Returns the last segment, without its entries. One that is damaged has the times of an earlier one, and no marks.</summary>
    /// <exception cref="ArchiveException">None of the last segments opens, as with a wrong key.</exception>
    /// <exception cref="PromotionException">The last segment has an unknown key.</exception>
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
            catch (ArchiveException e) when (e.LacksKey && !mayLackKey)
            {
                throw PromotionStart.Refused(
                    $"{e.Message} Add the primary's key to [standby] key_file on all nodes, and repeat the command. If that key is lost, "
                        + "give --at with the time up to which 'lattice status' says that the standby has every write."
                );
            }
            catch (ArchiveException e) when (e.LacksKey && number <= last - MostStepsBack && number > replayed)
            {
                number = replayed + 1;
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
