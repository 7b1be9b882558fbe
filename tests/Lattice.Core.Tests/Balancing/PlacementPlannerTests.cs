using Lattice.Core.Catalog;
using Lattice.Core.Commands;
using Lattice.Core.Consensus;
using Lattice.Core.Maintenance;
using Lattice.Node.Balancing;

namespace Lattice.Core.Tests.Balancing;

public sealed class PlacementPlannerTests
{
    [Theory]
    [InlineData("......")]
    [InlineData("abcabc")]
    [InlineData("aabbcc")]
    public void Added_nodes_get_an_equal_share_of_groups_and_leaders(string zones)
    {
        var cluster = new PlannedCluster(12, zones);

        cluster.Apply(PlacementPlanner.Balance);

        Assert.All(cluster.Stored, count => Assert.Equal(6, count));
        Assert.All(cluster.Nodes, node => Assert.Equal(2, cluster.Catalog.Groups.Count(g => g.Nodes[0] == node.Id)));
    }

    [Fact]
    public void Zones_count_more_than_equal_shares()
    {
        var cluster = new PlannedCluster(6, "aaabc");

        cluster.Apply(PlacementPlanner.Balance);

        Assert.Equal([2, 2, 2, 6, 6], cluster.Stored);
    }

    [Fact]
    public void A_lost_node_is_replaced_within_its_zone_and_one_that_is_only_down_is_not()
    {
        var cluster = new PlannedCluster(4, "abcabc");
        cluster.Set(2, NodeAvailability.Down);
        Assert.Empty(cluster.Apply(PlacementPlanner.Repair));

        cluster.Set(2, NodeAvailability.Lost);

        Assert.All(cluster.Apply(PlacementPlanner.Repair), change => Assert.Equal("node 2 is lost", change.Reason));
        Assert.Equal([4, 0, 4, 0, 4, 0], cluster.Stored);
    }

    [Fact]
    public void A_lost_node_without_a_successor_keeps_its_groups_until_it_is_removed()
    {
        var cluster = new PlannedCluster(2, "...");
        cluster.Set(3, NodeAvailability.Lost);
        Assert.Empty(cluster.Apply(PlacementPlanner.Repair));

        cluster.Nodes.RemoveAt(2);
        cluster.Apply(PlacementPlanner.Repair);

        Assert.All(cluster.Catalog.Groups, group => Assert.Equal([1, 2], group.Nodes.Order()));
    }

    [Fact]
    public void A_group_without_a_leader_keeps_its_nodes()
    {
        var cluster = new PlannedCluster(2, "......");
        cluster.Set(1, NodeAvailability.Lost);
        cluster.Groups.Remove(2);

        Assert.Equal(1U, Assert.Single(cluster.Apply(PlacementPlanner.Repair)).Group);
    }

    [Fact]
    public void The_replicas_of_a_lost_node_are_copied_at_the_same_time_but_by_and_to_different_nodes()
    {
        var cluster = new PlannedCluster(100, string.Concat(Enumerable.Repeat("abc", 10)));
        cluster.Apply(PlacementPlanner.Balance);
        cluster.Set(1, NodeAvailability.Lost);
        int lost = cluster.Stored.First();

        int rounds = 0;
        for (; cluster.Apply(usage => ConcurrentMoves.OfBalance(PlacementPlanner.Repair(usage))) is [_, ..] moves; rounds++)
        {
            Assert.Distinct(moves.SelectMany(move => move.Receivers.Append(move.Leader)));
        }

        Assert.Equal(0, cluster.Stored.First());
        Assert.InRange(rounds, 2, lost / 2);
    }

    [Fact]
    public void The_groups_of_a_node_in_a_large_new_cluster_have_many_different_leaders_after_its_loss()
    {
        var cluster = new PlannedCluster(600, string.Concat(Enumerable.Repeat("abc", 20)));
        var members = new Configuration { ClusterId = 1, Voters = [.. cluster.Nodes.Select(node => node.Id)] };
        cluster.Catalog = SystemCatalog.CreateNew("test", members, 600, new StateLimits()).WithFirstPlacement(3, members);
        cluster.Apply(PlacementPlanner.Balance);
        cluster.Set(7, NodeAvailability.Lost);

        IReadOnlyList<PlacementChange> repairs = cluster.Apply(PlacementPlanner.Repair);

        Assert.InRange(repairs.Count, 27, 33);
        Assert.InRange(repairs.SelectMany(move => move.Receivers.Append(move.Leader)).CountBy(node => node).Max(node => node.Value), 1, 4);
    }

    [Theory]
    [InlineData(NodeAvailability.Down)]
    [InlineData(NodeAvailability.Lost)]
    internal void The_other_nodes_are_balanced_while_a_member_is_missing(NodeAvailability missing)
    {
        var cluster = new PlannedCluster(12, ".......");
        cluster.Set(7, missing);

        cluster.Apply(PlacementPlanner.Balance);

        Assert.Equal([6, 6, 6, 6, 6, 6, 0], cluster.Stored);
        Assert.False(PlacementPlanner.IsUneven(cluster.Usage));
    }

    [Fact]
    public void A_group_with_a_replica_on_a_node_that_is_down_stays_where_it_is()
    {
        var cluster = new PlannedCluster(12, "......");
        cluster.Set(1, NodeAvailability.Down);
        cluster.Groups[1] = new GroupUsage(50 * PlannedCluster.GiB);

        Assert.Empty(cluster.Apply(PlacementPlanner.Balance));
        Assert.Null(new SplitPlanner(cluster.Usage, givenSplitBytes: null, nowMs: 0).Next());
    }

    [Fact]
    public void Busy_groups_move_apart()
    {
        var cluster = new PlannedCluster(4, "......");
        cluster.Catalog = cluster.Catalog.Place(3, [4, 5, 6]).Place(4, [5, 6, 4]);
        Assert.Empty(cluster.Apply(PlacementPlanner.Balance));
        cluster.Groups[1] = cluster.Groups[2] = new GroupUsage(PlannedCluster.GiB, Busy: 0.7);

        cluster.Apply(PlacementPlanner.Balance);

        Assert.Empty(cluster.Catalog.NodesOf(1).Intersect(cluster.Catalog.NodesOf(2)));
    }

    [Fact]
    public void Any_cluster_ends_with_three_replicas_in_as_many_zones_as_possible_and_then_stays()
    {
        for (int seed = 0; seed < 300; seed++)
        {
            var random = new Random(seed);
            string zones = new(random.GetItems("abcd".AsSpan(0, random.Next(1, 5)), random.Next(3, 10)));
            var cluster = new PlannedCluster(random.Next(1, 30), zones);
            foreach (uint group in cluster.Groups.Keys)
            {
                cluster.Groups[group] = new GroupUsage(random.NextInt64(PlannedCluster.GiB), random.NextDouble());
                cluster.Catalog = cluster.Catalog.Place(
                    group,
                    [.. cluster.Nodes.Select(n => n.Id).OrderBy(_ => random.Next()).Take(random.Next(1, 6))]
                );
            }

            // As in a running cluster, the plan is renewed after each move.
            for (int moves = 0; cluster.Apply(usage => ConcurrentMoves.OfBalance(PlacementPlanner.Balance(usage))).Count > 0; moves++)
            {
                Assert.True(moves < 3 * cluster.Groups.Count, $"Seed {seed}: the groups do not stop moving.");
            }

            Assert.All(cluster.Catalog.Groups, group =>
            {
                Assert.Equal((3, 3), (group.Nodes.Length, group.Nodes.Distinct().Count()));
                Assert.Equal(Math.Min(3, zones.Distinct().Count()), group.Nodes.Select(node => zones[node - 1]).Distinct().Count());
            });
        }
    }
}
