using Lattice.Cli.Status;
using Lattice.Grains;
using Lattice.Silo.Status;

namespace Lattice.Cli.Tests;

/// <summary>Which node the status calls the leader. Node 2 leads the system group in all these clusters.</summary>
public sealed class LeaderTests
{
    [Theory]
    [InlineData(1)]
    [InlineData(2)]
    [InlineData(3)]
    public void With_one_data_group_the_leader_is_the_node_that_leads_the_data(int leader)
    {
        ClusterView view = ClusterView.Of(Led((leader, 16_384)));

        Assert.Equal(leader, StatusReport.Of(view).Leader);
        Assert.Equal(leader, Assert.Single(view.Nodes, n => n.Role != NodeRole.Follower).Status.Node);
        Assert.DoesNotContain("leads", StatusText.Render(view), StringComparison.Ordinal);
    }

    [Fact]
    public void No_node_is_the_leader_while_the_only_data_group_elects_one()
    {
        ClusterView view = ClusterView.Of(Led((0, 16_384)));

        Assert.Equal(0, StatusReport.Of(view).Leader);
        Assert.DoesNotContain(" Leader ", StatusText.Render(view), StringComparison.Ordinal);
    }

    [Fact]
    public void A_group_that_a_merge_has_emptied_does_not_count() =>
        Assert.Equal(3, StatusReport.Of(ClusterView.Of(Led((1, 0), (3, 16_384)))).Leader);

    [Fact]
    public void With_several_data_groups_each_line_says_what_the_node_leads()
    {
        (int, int)[] groups = [(1, 1), (1, 1), .. Enumerable.Repeat((3, 1), 6)];

        string[] lines = StatusText.Render(ClusterView.Of(Led(groups))).Split('\n');

        Assert.Matches("^Node 1: ✅ Follower .* leads data group 1, 2$", lines[2]);
        Assert.Matches("^Node 2: ✅ Leader .* leads no data group$", lines[3]);
        Assert.Matches("^Node 3: ✅ Follower .* leads 6 data groups$", lines[4]);
    }

    /// <summary>A cluster with these data groups.</summary>
    private static ClusterStatus Led(params (int Leader, int Slots)[] groups)
    {
        ClusterStatus status = Statuses.Healthy();
        return status with
        {
            Placement = new ClusterPlacement
            {
                Groups =
                [
                    .. groups.Select(
                        (g, i) =>
                            new GroupPlacement
                            {
                                Group = (uint)i + 1,
                                Slots = g.Slots,
                                Nodes = [],
                            }
                    ),
                ],
            },
            Nodes =
            [
                .. status.Nodes.Select(n =>
                    n with
                    {
                        Groups =
                        [
                            n.Groups[0],
                            .. groups.Select(
                                (g, i) =>
                                    n.Groups[1] with
                                    {
                                        Group = (uint)i + 1,
                                        Leader = g.Leader,
                                        Role = g.Leader == n.Node ? "Leader" : "Follower",
                                    }
                            ),
                        ],
                    }
                ),
            ],
        };
    }
}
