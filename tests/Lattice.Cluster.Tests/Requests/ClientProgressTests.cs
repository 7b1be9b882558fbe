using System.Net;
using Lattice.Client;
using Lattice.Client.Core.Coordination;
using Lattice.Client.Core.Gateways;
using Lattice.Client.Core.Groups;
using Lattice.Cluster.Tests.Harness;

namespace Lattice.Cluster.Tests.Requests;

/// <summary>A client is served although its surroundings are in the way.</summary>
public sealed class ClientProgressTests
{
    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(60);

    [Fact]
    public async Task Synchronous_calls_and_renewals_need_no_thread_of_the_pool()
    {
        await using var cluster = new InProcessCluster(nodes: 1);
        await cluster.StartAsync();
        await using LatticeClient client = await cluster.ConnectAsync();

        // The pause before a retry needs the pool, and a new cluster causes retries.
        await Eventually.HoldsAsync(() => UsesPoolAsync(client), usesPool => !usesPool, Timeout, "a write and a read use no pool thread");
    }

    [Fact]
    public async Task Behind_a_load_balancer_a_client_leaves_a_node_that_knows_no_leader()
    {
        await using var cluster = new InProcessCluster(nodes: 2);
        await cluster.StartAsync();
        await cluster.WaitUntilLedAsync();
        using var balancer = new SlowLink(cluster.Settings(1).Self.Gateway, bytesPerSecond: 1 << 30, hasOtherPort: true);
        await using var gateway = new NodeGateway(balancer.Address, new LatticeClientOptions { ClusterName = "test" }, new SeenHistories());
        await gateway.ConnectAsync();
        await Eventually.HoldsAsync(() => gateway.Node == 1, Timeout, "it is connected");

        balancer.Node = IPEndPoint.Parse(cluster.Settings(2).Self.Gateway);
        gateway.OnNoLeader();

        await Eventually.HoldsAsync(() => gateway.Node == 2, Timeout, "it has changed to the other node");
    }

    private static async Task<bool> UsesPoolAsync(LatticeClient client)
    {
        var usedPool = new TaskCompletionSource<Task<bool>>(TaskCreationOptions.RunContinuationsAsynchronously);

        using var timer = new RenewalTimer(() =>
            usedPool.SetResult(
                UrgentCalls.Start(async () =>
                {
                    bool isPool = Thread.CurrentThread.IsThreadPoolThread;
                    await client.PutAsync("key", "2").ConfigureAwait(false);
                    isPool |= Thread.CurrentThread.IsThreadPoolThread;
                    await client.GetAsync("key").ConfigureAwait(false);
                    return isPool || Thread.CurrentThread.IsThreadPoolThread;
                })
            )
        );
        timer.Change(TimeSpan.Zero, System.Threading.Timeout.InfiniteTimeSpan);

        return await usedPool.Task.Unwrap();
    }
}
