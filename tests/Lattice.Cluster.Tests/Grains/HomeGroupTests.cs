using Lattice.Core.Catalog;
using Lattice.Grains.Requests;
using Lattice.Node.Compatibility;
using Lattice.Node.Routing;

namespace Lattice.Cluster.Tests.Grains;

public sealed class HomeGroupTests
{
    [Theory]
    [InlineData(RefusalReason.WrongGroup, true)]
    [InlineData(RefusalReason.KeyTooLarge, false)]
    public void A_rejection_for_a_moved_slot_is_found_without_decoding(RefusalReason last, bool isFound)
    {
        // The length of this message is the number of the reason.
        byte[] first = WriteBatchParts.EncodeRefusal(RefusalReason.Malformed, new string('x', (int)RefusalReason.WrongGroup));
        byte[] results = WriteBatchParts.EncodeResults([first, WriteBatchParts.EncodeRefusal(last, "")]);

        Assert.Equal(isFound, HomeGroupRouter.MayHave(results, RefusalReason.WrongGroup));
    }

    [Fact]
    public void The_owners_of_a_home_group_are_computed_once_for_each_catalog()
    {
        var before = new SystemCatalog { Slots = [new(0, 1), new(8000, 2)] };
        SystemCatalog after = before with { Moved = [new(0, 1), new(4000, 3), new(9000, 4)] };

        Assert.Equal([2U], SlotOwners.Of(before).GroupsOf(2));
        Assert.Equal([2U, 3U, 4U], SlotOwners.Of(after).GroupsOf(2).Order());
        Assert.Same(SlotOwners.Of(after), SlotOwners.Of(after));
    }
}
