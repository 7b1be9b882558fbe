using Lattice.Cli.Cluster;
using Lattice.Client;

namespace Lattice.Cli.Tests;

[Full(Part.Security)]
public sealed class ClusterClockTests
{
    [Fact]
    public async Task A_token_with_only_a_grant_learns_the_time_of_the_nodes()
    {
        await using TokenCluster cluster = await TokenCluster.StartAsync();
        await using LatticeClient shop = await cluster.ConnectAsync(await cluster.CreateAsync("shop", "write:shop/"));
        var clock = new ClusterClock(new ManualTime { Now = DateTimeOffset.UtcNow.AddDays(1) });

        await clock.SetAsync(shop, TextWriter.Null, CancellationToken.None);

        Assert.Equal(DateTimeOffset.UtcNow, clock.GetUtcNow(), precision: TimeSpan.FromHours(1));
    }
}
