using Lattice.Core.Groups;
using Lattice.Core.Hosting;
using Lattice.Node.Status;

namespace Lattice.Cluster.Tests.Cluster;

/// <summary>A node is ready when the next one may stop.</summary>
public sealed class ReadinessTests
{
    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(60);

    [Fact]
    [Full(Part.Membership)]
    [Promise]
    public async Task A_node_that_has_lost_its_data_is_ready_when_it_votes_in_all_groups_and_has_loaded()
    {
        await using var cluster = new InProcessCluster();
        await cluster.StartAsync();
        await cluster.WaitUntilLedAsync();
        await cluster.StopAsync(3);
        Directory.Delete(cluster.DataOf(3), recursive: true);

        await cluster.StartAsync(3);
        ReplicaHost host = cluster[3].Host;
        await Eventually.HoldsAsync(
            new Readiness(host, TimeProvider.System).FindObstacleAsync,
            obstacle => obstacle is null,
            Timeout,
            "node 3 is ready"
        );

        HostStatus status = host.Status();
        Assert.Equal([true, true, true], status.Replicas.Select(r => r.Configuration.Accepts(3, status.Identity.Incarnation)));
        host.Layer = new Loading();
        await Eventually.HoldsAsync(
            new Readiness(host, TimeProvider.System).FindObstacleAsync,
            obstacle => obstacle == "This node is loading its data.",
            Timeout,
            "it waits"
        );
    }

    private sealed class Loading : IReplicaLayer
    {
        public bool IsLoading => true;

        public string? Verify() => null;
    }
}
