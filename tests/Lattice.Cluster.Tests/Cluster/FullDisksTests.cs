using Lattice.Client;
using Lattice.Core.Catalog;
using Lattice.Grains;
using Lattice.Node.Operations;
using Lattice.Protocol.Peers;

namespace Lattice.Cluster.Tests.Cluster;

/// <summary>Operations work on full disks, or fail at once and name the disk.</summary>
public sealed class FullDisksTests
{
    [Fact]
    [Full(Part.Scaling)]
    public async Task A_full_cluster_adds_a_node_but_splits_no_group()
    {
        await using var cluster = new InProcessCluster(nodes: 1);
        await cluster.StartAsync();
        await cluster.WaitUntilLedAsync();
        await cluster.RestartAsync(isDiskFull: true);
        await using LatticeClient client = await cluster.ConnectAsync();

        OperationRequest split = OperationTests.Request(OperationKind.SplitGroup, "", node: 0) with { Group = 1 };
        var refusal = await Assert.ThrowsAsync<LatticeAdminException>(() => client.Administration.StartOperationAsync(split));
        Assert.Contains("The disk of node 1 has less free space", refusal.Message, StringComparison.Ordinal);

        int added = cluster.AddNode();
        OperationReport adding = await OperationTests.BeginAsync(
            client,
            OperationKind.AddNode,
            cluster.Settings(added).Self.Address,
            added
        );
        await cluster.StartAsync(added);
        Assert.Null((await OperationTests.EndAsync(client, adding)).Failure);
    }

    // A letter for each node, of which the first leads: x is completely full, r is below its reserve, and - has space.
    [Theory]
    [InlineData("x", "node 1 is")]
    [InlineData("xrr", "node 1 is")]
    [InlineData("-xx", "node 2, 3 is")]
    [InlineData("rrr", null)]
    [InlineData("rrx", null)]
    [InlineData("xr-", null)]
    public void A_change_fails_only_if_completely_full_disks_prevent_its_commit(string disks, string? named)
    {
        int[] voters = [.. Enumerable.Range(1, disks.Length)];
        IEnumerable<NodeMembership> nodes = voters.Select(node => new NodeMembership
        {
            Node = node,
            CannotWrite = disks[node - 1] == 'x',
            UsableBytes = disks[node - 1] == '-' ? 1 : 0,
            Groups =
            [
                new GroupMembership
                {
                    Group = SystemCatalog.Group,
                    Leads = node == 1,
                    Voters = voters,
                },
            ],
        });

        Exception? failure = Record.Exception(() => FullDisks.RequireSpaceForChange(new ClusterSnapshot(nodes, SystemCatalog.Empty)));

        Assert.Equal(named is null, failure is null);
        Assert.Contains(named ?? "", failure?.Message ?? "", StringComparison.Ordinal);
    }
}
