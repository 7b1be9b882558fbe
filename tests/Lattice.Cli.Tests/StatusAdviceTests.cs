using Lattice.Cli.Commands.Admin;
using Lattice.Cli.Status;
using Lattice.Grains;
using Lattice.Silo.Status;

namespace Lattice.Cli.Tests;

public sealed class StatusAdviceTests
{
    [Fact]
    public void A_healthy_cluster_and_one_that_lacks_a_node_get_no_advice()
    {
        Assert.Empty(StatusAdvice.Of(ClusterView.Of(Statuses.Healthy())));
        Assert.Empty(
            StatusAdvice.Of(ClusterView.Of(Statuses.Of(Statuses.Node(1, "Follower"), Statuses.Node(2, "Leader"), Statuses.Dead(3))))
        );
    }

    [Fact]
    public void The_only_voter_is_told_that_it_has_the_only_copy()
    {
        string text = Render(Statuses.Node(1, "Leader", leader: 1, voters: [1]));

        Assert.Contains("Quorum: 1/1\n", text, StringComparison.Ordinal);
        Assert.Contains("Advice: Only one node has a vote", text, StringComparison.Ordinal);
    }

    [Fact]
    public void A_second_node_that_fails_during_a_rebuild_is_not_to_be_cleared()
    {
        string text = Render(
            Statuses.Node(1, "Follower", leader: 0, dataRole: "Follower", dataLeader: 0, voters: [1, 2], learners: [3]),
            Statuses.Dead(2),
            Statuses.Node(3, "Learner", leader: 0, dataRole: "Learner", dataLeader: 0, voters: [1, 2], learners: [3])
        );

        Assert.Contains("do not clear the divergence yet", text, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData(500, "no room: writes fail although 500")]
    [InlineData(100, "no room: 100")]
    public void A_volume_that_is_full_despite_free_space_points_to_its_inodes(long freeMebibytes, string expected)
    {
        NodeStatus full = Statuses.Node(3, "Follower") with { HasNoRoom = true, FreeBytes = freeMebibytes << 20, ReserveBytes = 128 << 20 };

        string text = Render(Statuses.Node(1, "Follower"), Statuses.Node(2, "Leader"), full);

        Assert.Contains(expected, text, StringComparison.Ordinal);
        Assert.Equal(freeMebibytes > 128, text.Contains("df -i", StringComparison.Ordinal));
    }

    [Fact]
    public void A_rebuild_is_acknowledged_only_for_a_node_that_has_caught_up()
    {
        NodeStatus rebuilding = Statuses.Node(3, "Learner", applied: 10, dataRole: "Learner");
        var view = ClusterView.Of(Statuses.Of(Statuses.Node(1, "Follower"), Statuses.Node(2, "Leader"), rebuilding));

        AcknowledgeRebuildCommand.RequireCaughtUp(view, 1);

        Assert.Equal(1, Assert.Throws<CommandFailedException>(() => AcknowledgeRebuildCommand.RequireCaughtUp(view, 3)).ExitCode);
    }

    private static string Render(params NodeStatus[] nodes) => StatusText.Render(ClusterView.Of(Statuses.Of(nodes)));
}
