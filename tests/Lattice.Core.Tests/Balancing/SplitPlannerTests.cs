using Lattice.Core.Maintenance;
using Lattice.Node.Balancing;
using static Lattice.Core.Tests.Balancing.PlannedCluster;

namespace Lattice.Core.Tests.Balancing;

public sealed class SplitPlannerTests
{
    private const ulong HourMs = 3_600_000;

    [Fact]
    public void A_large_group_is_split_once_although_its_deleted_records_are_still_on_disk()
    {
        var cluster = new PlannedCluster(1, "...");
        Assert.Null(Next(cluster));
        cluster.Groups[1] = new GroupUsage(5 * GiB);
        Assert.Equal(new SplitDecision(1, 0, "it has 5120 MiB, and split_mb is 4096"), Next(cluster));

        cluster.Split(1);
        cluster.Groups[1] = new GroupUsage(5 * GiB, IsShrinking: true);

        Assert.Null(Next(cluster));
    }

    [Fact]
    public void A_small_group_is_not_split_again_and_again_for_bytes_that_no_split_moves()
    {
        const long MiB = 1 << 20;
        var cluster = new PlannedCluster(4, "...");
        cluster.Groups[1] = new GroupUsage(9 * MiB);
        cluster.Groups[2] = cluster.Groups[3] = cluster.Groups[4] = new GroupUsage(2 * MiB);
        Assert.Null(new SplitPlanner(cluster.Usage, 3 * MiB, HourMs).Next());

        cluster.Groups[2] = new GroupUsage(4 * MiB);

        Assert.Equal(2U, new SplitPlanner(cluster.Usage, 3 * MiB, HourMs).Next()?.Group);
    }

    [Theory]
    [InlineData(4)]
    [InlineData(5)]
    [InlineData(6)]
    [InlineData(7)]
    [InlineData(10)]
    public void One_group_is_split_until_all_nodes_store_the_same_share(int nodes)
    {
        var cluster = new PlannedCluster(1, new string('.', nodes));
        cluster.Groups[1] = new GroupUsage(3 * GiB);
        while (Next(cluster) is { } split)
        {
            Assert.Equal(0U, split.Into);
            cluster.Split(split.Group);
            cluster.Apply(PlacementPlanner.Balance);
        }

        long Stored(NodeCapacity node) => cluster.Groups.Where(g => cluster.Catalog.IsOn(g.Key, node.Id)).Sum(g => g.Value.Bytes);
        Assert.All(cluster.Nodes, node => Assert.InRange(Stored(node) / (9.0 * GiB / nodes), 0.85, 1.15));
    }

    [Fact]
    public void A_busy_group_is_split_while_there_are_threads_for_another_one()
    {
        var cluster = new PlannedCluster(1, "...");
        cluster.Groups[1] = new GroupUsage(GiB, Busy: 0.9);
        Assert.Equal(new SplitDecision(1, 0, "its leader uses 90 % of a core"), Next(cluster));

        cluster.Split(1);
        Assert.Null(Next(cluster));

        cluster.Nodes[0] = cluster.Nodes[0] with { Workers = 16 };
        Assert.Null(Next(cluster, nowMs: 1_000));
        Assert.NotNull(Next(cluster));
    }

    [Theory]
    [InlineData(true, 0.0, true)]
    [InlineData(true, 0.3, false)]
    [InlineData(false, 0.0, false)]
    public void Small_idle_groups_are_merged_unless_an_operator_split_them(bool isAutomatic, double busy, bool isMerged)
    {
        var cluster = new PlannedCluster(1, "...");
        cluster.Groups[1] = new GroupUsage(8 << 20, busy);
        cluster.Split(1, isAutomatic);

        Assert.Equal(isMerged ? new SplitDecision(2, 1, "both are idle, and have 8 MiB together") : null, Next(cluster));
    }

    [Theory]
    [InlineData(0, 3, false)]
    [InlineData(0, 6, false)]
    [InlineData(3, 3, false)]
    [InlineData(5, 4, false)]
    [InlineData(3, 4, true)]
    public void By_default_a_large_or_busy_group_is_split_only_with_more_nodes_than_replicas(int replicas, int nodes, bool isSplit)
    {
        var cluster = new PlannedCluster(1, new string('.', nodes));
        cluster.Catalog = cluster.Catalog with { Replicas = replicas };
        foreach (GroupUsage usage in (GroupUsage[])[new(50 * GiB), new(1 << 20, Busy: 1)])
        {
            cluster.Groups[1] = usage;

            Assert.Equal(isSplit, new SplitPlanner(cluster.Usage, givenSplitBytes: null, HourMs).Next() is not null);
            Assert.NotNull(new SplitPlanner(cluster.Usage, SplitPlanner.DefaultSplitBytes, HourMs).Next());
        }
    }

    private static SplitDecision? Next(PlannedCluster cluster, ulong nowMs = HourMs) =>
        new SplitPlanner(cluster.Usage, 4 * GiB, nowMs).Next();
}
