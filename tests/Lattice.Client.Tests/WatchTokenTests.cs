using Lattice.Client.Core.Watches;
using Lattice.Grains.Requests;
using Lattice.Protocol.Changes;
using Lattice.Protocol.Requests;

namespace Lattice.Client.Tests;

public sealed class WatchTokenTests
{
    // About the microseconds since 1970, with which the groups continue after a restore.
    private const ulong Restored = 1_800_000_000_000_000;

    [Fact]
    public void The_position_of_300_busy_groups_has_fewer_than_4000_characters()
    {
        var random = new Random(1);
        int[] groups = [.. Enumerable.Range(1, 300)];

        // Splits leave the groups in no order.
        random.Shuffle(groups);
        WatchToken token = TokenOf(groups, _ => new ChangePosition(Restored + (ulong)random.NextInt64(10_000_000_000)));

        Assert.InRange(token.ToString().Length, 1, 3999);
        AssertSame(token, WatchToken.Parse(token.ToString()));
    }

    [Fact]
    public void Any_cursors_come_back_from_the_compact_form()
    {
        var random = new Random(2);
        for (int round = 0; round < 20; round++)
        {
            int[] owners = [.. Enumerable.Range(0, 128).Select(_ => random.Next(40))];
            WatchCursor[] cursors =
            [
                .. owners
                    .Distinct()
                    .Select(owner => new WatchCursor(
                        (uint)random.Next(1, 1025),
                        random.Next(3) == 0 ? [] : "order/"u8.ToArray(),
                        SlotSet.Of(slot => owners[slot / 128] == owner),
                        new ChangePosition((ulong)random.NextInt64() >> random.Next(64), (uint)random.Next(3))
                    )),
            ];

            AssertSame(new WatchToken(1, [.. cursors]), new WatchToken(1, [.. CompactCursors.Decode(CompactCursors.Encode(cursors))!]));
        }
    }

    [Fact]
    public void Random_bytes_are_rejected_or_give_valid_slots()
    {
        var random = new Random(3);
        List<WatchCursor>?[] results = [.. Enumerable.Range(0, 5000).Select(_ => CompactCursors.Decode(RandomBytes()))];

        Assert.Contains(null, results);
        Assert.All(results.SelectMany(cursors => cursors ?? []), cursor => Assert.InRange(cursor.Slots.Count, 0, SlotHash.Slots));

        byte[] RandomBytes() => [.. Enumerable.Range(0, random.Next(1, 12)).Select(_ => (byte)random.Next(256))];
    }

    private static WatchToken TokenOf(int[] groups, Func<int, ChangePosition> positionOf) =>
        new(
            cluster: 7,
            [
                .. groups.Select(
                    (group, i) =>
                        new WatchCursor(
                            (uint)group,
                            "order/"u8.ToArray(),
                            SlotSet.Of([(i * SlotHash.Slots / groups.Length, (i + 1) * SlotHash.Slots / groups.Length)]),
                            positionOf(group)
                        )
                ),
            ]
        );

    private static void AssertSame(WatchToken expected, WatchToken actual)
    {
        Assert.Equal(expected.Cluster, actual.Cluster);
        Assert.Equal(Describe(expected), Describe(actual));

        static IEnumerable<string> Describe(WatchToken token) =>
            token
                .Cursors.Select(c => $"{c!.Slots} {c.Group} {Convert.ToHexString(c.Topic)} {c.Position.Revision} {c.Position.Ordinal}")
                .Order(StringComparer.Ordinal);
    }
}
