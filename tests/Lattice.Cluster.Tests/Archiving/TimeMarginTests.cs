using System.Collections.Immutable;
using Lattice.Archive.Format;
using Lattice.Core.Consensus;
using Lattice.Core.Replay;
using Lattice.Core.Wire;
using Lattice.Node.Standby;

namespace Lattice.Cluster.Tests.Archiving;

public sealed class TimeMarginTests
{
    [Fact]
    public void A_standby_promises_an_earlier_moment_until_the_clock_of_a_group_has_caught_up()
    {
        var margin = new TimeMargin();

        double[] seconds =
        [
            margin.After(SegmentAt(1_000_000, aheadMs: 100)).TotalSeconds,
            margin.After(SegmentAt(1_005_000, aheadMs: 3_000)).TotalSeconds,
            margin.After(SegmentAt(1_060_000, aheadMs: 0)).TotalSeconds,
            margin.After(SegmentAt(1_200_000, aheadMs: 0)).TotalSeconds,
        ];

        Assert.Equal([0, 8, 8, 0], seconds);
    }

    [Fact]
    public void A_promotion_allows_for_a_lead_that_no_segment_shows() => Assert.Equal(958_000UL, TimeMargin.PromiseFor(960_000));

    private static Segment SegmentAt(ulong timeMs, ulong aheadMs) =>
        new()
        {
            Number = 0,
            CompleteMs = timeMs,
            LoggedBytes = 0,
            Incarnations = [],
            Ends = ImmutableSortedDictionary<uint, LogPosition>.Empty,
            Entries = [new ArchivedEntry(1, default, EntryKind.Command, EntryPayload.Encode(timeMs + aheadMs, [], 3), timeMs, null)],
        };
}
