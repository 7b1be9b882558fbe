using Lattice.Grains;
using Lattice.Node.Status;

namespace Lattice.Cli.Tests;

/// <summary>Node 3 has diverged, and asks whether it may give up its data.</summary>
public sealed class AgreeingMajorityTests
{
    private static readonly ClusterStatus TwoOthers = Placed(Statuses.Node(1, "Follower"), Statuses.Node(2, "Leader"), Statuses.Dead(3));

    [Fact]
    public void Two_other_voters_that_agree_are_enough() => Assert.Empty(AgreeingMajority.FindGroupsWithout(TwoOthers, 3));

    [Fact]
    public void The_node_itself_does_not_count() =>
        Assert.Equal(
            [0u, 1u],
            AgreeingMajority.FindGroupsWithout(Placed(Statuses.Dead(1), Statuses.Node(2, "Leader"), Statuses.Node(3, "Follower")), 3)
        );

    [Theory]
    [InlineData("Follower", "Unproven")]
    [InlineData("Follower", "Arbitrating")]
    [InlineData("Follower", "NoMajority")]
    [InlineData("Follower", "Diverged")]
    [InlineData("Follower", "Off")]
    [InlineData("Recovering", "Agrees")]
    public void A_voter_that_is_in_doubt_does_not_count(string role, string verification) =>
        Assert.Equal(
            [1u],
            AgreeingMajority.FindGroupsWithout(TwoOthers.With(2, replica => replica with { Role = role, Verification = verification }), 3)
        );

    [Fact]
    public void A_group_needs_a_leader() =>
        Assert.Equal([1u], AgreeingMajority.FindGroupsWithout(TwoOthers.With(1, replica => replica with { Role = "Follower" }), 3));

    [Fact]
    public void Of_the_groups_whose_nodes_are_all_silent_only_those_of_the_node_count()
    {
        GroupPlacement[] groups = [Group(1), Group(2, 3, 4, 5), Group(3, 4, 5, 6)];
        ClusterStatus status = TwoOthers with { Placement = TwoOthers.Placement! with { Groups = groups } };

        Assert.Equal([2u], AgreeingMajority.FindGroupsWithout(status, 3));
    }

    [Fact]
    public void A_node_without_data_cannot_vouch() =>
        Assert.NotEmpty(AgreeingMajority.FindGroupsWithout(TwoOthers with { Placement = null }, 3));

    private static GroupPlacement Group(uint id, params int[] nodes) =>
        new()
        {
            Group = id,
            Nodes = nodes,
            Slots = 1,
        };

    private static ClusterStatus Placed(params NodeStatus[] nodes) =>
        Statuses.Of(nodes) with
        {
            Placement = new ClusterPlacement { Replicas = 0, Groups = [Group(1)] },
        };
}
