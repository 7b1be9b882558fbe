using Lattice.Client.Core.Gateways;
using Lattice.Grains;

namespace Lattice.Client.Tests;

public sealed class DiscoveredGatewaysTests
{
    private const string Seed = "10.0.0.1:30001";

    [Fact]
    public void A_new_member_is_added_and_a_removed_one_dropped()
    {
        DiscoveredGateways discovered = Compare(
            [new(Seed, 1, true), new("10.0.0.2:30001", 0, false)],
            new(1, Seed),
            new(3, "10.0.0.3:30001")
        );

        Assert.Equal(["10.0.0.3:30001"], discovered.Added);
        Assert.Equal(["10.0.0.2:30001"], discovered.Dropped);
    }

    [Fact]
    public void A_node_that_is_connected_through_another_address_keeps_it()
    {
        Assert.False(Compare([new("published.example:5001", 1, true)], new MemberGateway(1, "172.17.0.2:30001")).IsChange);
        Assert.Equal(
            ["172.17.0.2:30001"],
            Compare(
                [new("published.example:5001", 1, true), new("172.17.0.2:30001", 1, false)],
                new MemberGateway(1, "172.17.0.2:30001")
            ).Dropped
        );
    }

    [Fact]
    public void Configured_gateways_stay_and_a_reply_without_members_changes_nothing()
    {
        Assert.Empty(Compare([new(Seed, 1, true), new("10.0.0.9:30001", 0, true)], new MemberGateway(1, Seed)).Dropped);
        Assert.False(Compare([new(Seed, 1, true), new("10.0.0.9:30001", 0, false)]).IsChange);
    }

    [Theory]
    [InlineData("127.0.0.1:30002")]
    [InlineData("localhost:30002")]
    [InlineData("0.0.0.0:30002")]
    [InlineData("[::1]:30002")]
    public void An_address_that_is_valid_only_on_the_nodes_host_is_used_only_there(string address)
    {
        Assert.False(Compare([new(Seed, 1, true)], new(1, Seed), new(2, address)).IsChange);
        Assert.Equal([address], new DiscoveredGateways([new("127.0.0.1:30001", 1, true)], [new(2, address)], "127.0.0.1:30001").Added);
    }

    private static DiscoveredGateways Compare(KnownGateway[] known, params MemberGateway[] members) => new(known, members, Seed);
}
