using Lattice.Client;
using Lattice.Silo.Configuration;

namespace Lattice.Cluster.Tests.Cluster;

public sealed class DuplicateNodeTests
{
    [Fact]
    [Full(Part.Membership)]
    [Promise]
    public async Task A_second_process_with_the_id_of_a_running_node_is_named_and_does_not_replace_it()
    {
        await using var cluster = new InProcessCluster();
        await cluster.StartAsync();
        await cluster.WaitUntilLedAsync();
        await using LatticeClient client = await cluster.ConnectAsync(1);
        await InProcessCluster.WaitForStatusAsync(client, s => s.Nodes.All(n => n.Peers.Count(peer => peer.Alive) == 2), "all are linked");
        NodeSettings original = cluster.Settings(3);
        var moved = new PeerSettings(3, $"127.0.0.1:{Ports.Free()}", $"127.0.0.1:{Ports.Free()}");

        await using InProcessNode second = await InProcessNode.StartAsync(
            original with
            {
                Cluster = original.Cluster with { Peers = [.. original.Cluster.Peers.Take(2), moved] },
                Storage = original.Storage with { DataDirectory = cluster.DataOf(99) },
            }
        );

        await InProcessCluster.WaitForStatusAsync(
            client,
            s => s.Nodes.SelectMany(n => n.Problems).Any(p => p.Contains($"Stop the one at {moved.Address}", StringComparison.Ordinal)),
            "the status names it"
        );
        Assert.Equal(cluster[3].Host.Status().Identity.Incarnation, cluster[1].Host.StatusOf(0)!.Configuration.IncarnationOf(3));
        Assert.False(second.Host.Catalog.IsBootstrapped);
    }
}
