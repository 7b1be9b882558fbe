using System.Collections.Immutable;
using Lattice.Core.Catalog;
using Lattice.Core.Commands;
using Lattice.Core.Consensus;
using Lattice.Node.Balancing;

namespace Lattice.Core.Tests.State;

public sealed class ShardPlanTests
{
    private static readonly Configuration Members = new()
    {
        ClusterId = 5,
        Voters = [1, 2, 3],
        Incarnations = Enumerable.Range(1, 3).ToImmutableSortedDictionary(node => node, node => (ulong)node),
    };

    private readonly SystemCatalog _one = SystemCatalog.CreateNew("test", Members, shards: 1, new StateLimits());

    [Fact]
    public void Half_of_the_slots_move_to_a_new_group()
    {
        SystemCatalog split = Done(ShardPlan.Split(_one, 1, at: null, Members, id: 7));

        Assert.Equal<SlotRange>([new SlotRange(0, 1), new SlotRange(8_192, 2)], [.. split.Map]);
        Assert.Equal((2, 7UL), (split.Groups.Length, split.LastMove));
        Assert.Equal<SlotRange>([.. _one.Slots], [.. split.Slots]);
    }

    [Fact]
    public void A_merged_group_is_used_again_by_the_next_split()
    {
        SystemCatalog merged = Done(ShardPlan.Merge(Done(ShardPlan.Split(_one, 1, at: 100, Members, 7)), 2, into: 1, 8));
        Assert.Equal<SlotRange>([new SlotRange(0, 1)], [.. merged.Map]);

        SystemCatalog split = Done(ShardPlan.Split(merged, 1, at: 16_000, Members, 9));

        Assert.Equal<SlotRange>([new SlotRange(0, 1), new SlotRange(16_000, 2)], [.. split.Map]);
        Assert.Equal(2, split.Groups.Length);
    }

    [Theory]
    [InlineData(1, 0)]
    [InlineData(1, 16_384)]
    [InlineData(2, null)]
    public void A_split_needs_a_group_with_slots_on_both_sides(uint group, int? at) =>
        Assert.Throws<ShardPlanException>(() => ShardPlan.Split(_one, group, at, Members, 7));

    [Theory]
    [InlineData(1, 1)]
    [InlineData(1, 2)]
    [InlineData(3, 1)]
    public void A_merge_needs_two_groups(uint group, uint into) =>
        Assert.Throws<ShardPlanException>(() => ShardPlan.Merge(_one, group, into, 7));

    [Fact]
    public void A_catalog_survives_encoding_with_its_moves()
    {
        SystemCatalog planned = ShardPlan.Split(_one, 1, at: null, Members, 7);

        SystemCatalog read = SystemCatalog.Decode(planned.Encode());

        Assert.Equal((7UL, 1U, 2U), (read.NextMove!.Id, read.NextMove.From, read.NextMove.To));
        Assert.Equal<SlotSpan>([new SlotSpan(8_192, 16_384)], [.. read.NextMove.Slots]);
    }

    [Fact]
    public void A_catalog_of_an_earlier_version_has_no_moves()
    {
        string text = System.Text.Encoding.UTF8.GetString(_one.Encode());
        string former = text.Replace("\"moved\":[],\"moves\":[],\"lastMove\":0,", "", StringComparison.Ordinal);
        Assert.NotEqual(text, former);

        SystemCatalog read = SystemCatalog.Decode(System.Text.Encoding.UTF8.GetBytes(former));

        Assert.Null(read.NextMove);
        Assert.Equal<SlotRange>([.. _one.Slots], [.. read.Map]);
    }

    private static SystemCatalog Done(SystemCatalog planned) => planned.Reassign(nowMs: 0).CompleteMove();
}
