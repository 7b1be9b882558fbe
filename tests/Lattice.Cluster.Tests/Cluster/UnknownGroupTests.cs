using Lattice.Grains;
using Lattice.Node.Routing;
using Lattice.Protocol.Changes;
using Microsoft.Extensions.DependencyInjection;

namespace Lattice.Cluster.Tests.Cluster;

/// <summary>Requests for a group that a node does not know: a restore has removed it, or the node is behind a split.</summary>
public sealed class UnknownGroupTests
{
    private const uint Unknown = 9;

    [Fact]
    public async Task A_watch_expires_only_if_a_majority_confirms_that_its_group_does_not_exist()
    {
        await using var cluster = new InProcessCluster();
        await cluster.StartAsync();
        await cluster.WaitUntilLedAsync();
        ShardRouter router = cluster[1].Services.GetRequiredService<ShardRouter>();
        var request = new ShardRequest { Payload = new ChangeQuery("k"u8.ToArray(), From: 100).Encode(), TimeoutMs = 1000 };

        ShardReply reply = await Eventually.HoldsAsync(
            () => router.QueryAsync(Unknown, request),
            answer => answer.Status == ShardStatus.Ok,
            TimeSpan.FromSeconds(60),
            "the node has read the catalog"
        );
        Assert.True(ChangePage.Decode(reply.Payload).Oldest > 100);

        await cluster.StopAsync(2);
        await cluster.StopAsync(3);

        Assert.Equal(ShardStatus.NoSuchGroup, (await router.QueryAsync(Unknown, request)).Status);
    }
}
