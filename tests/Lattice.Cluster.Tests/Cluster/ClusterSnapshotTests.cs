using Lattice.Core.Catalog;
using Lattice.Node.Operations;
using Lattice.Protocol.Peers;

namespace Lattice.Cluster.Tests.Cluster;

/// <summary>What operations conclude from the answers of the nodes.</summary>
public sealed class ClusterSnapshotTests
{
    private const uint AbandonedGroup = 7;

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void A_group_that_only_one_node_has_counts_unless_that_node_was_removed(bool isRemoved)
    {
        var system = new GroupMembership
        {
            Group = SystemCatalog.Group,
            Leads = true,
            Voters = isRemoved ? [1] : [1, 2],
            Removed = isRemoved ? [2] : [],
        };
        var leader = new NodeMembership { Node = 1, Groups = [system] };
        var restored = new NodeMembership { Node = 2, Groups = [new GroupMembership { Group = AbandonedGroup }] };

        var snapshot = new ClusterSnapshot([leader, restored], SystemCatalog.Empty);

        Assert.Equal(isRemoved ? [] : [AbandonedGroup], snapshot.Leaderless);
    }
}
