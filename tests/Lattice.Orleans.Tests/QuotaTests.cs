using Lattice.Client;
using Orleans.Streams;

namespace Lattice.Orleans.Tests;

[Full(Part.Security)]
public sealed class QuotaTests
{
    private const int QuotaBytes = 1 << 20;

    [Fact]
    public async Task At_its_quota_of_bytes_an_application_starts_silos_uses_its_indexes_and_receives_its_stored_events()
    {
        await using TokenCluster nodes = await TokenCluster.StartAsync();
        string token = await nodes.CreateAsync("shop", "write:shop/", record => record with { QuotaBytes = QuotaBytes });
        await using LatticeClient client = await nodes.ConnectAsync(token);
        await using OrderApplication shop = await OrderApplication.StartAsync(client, service: "shop");
        await shop[1].SetAsync(new Order { Code = "X" });
        Assert.Equal("1", await shop.FindAsync("code", "X"));
        var (isOpen, received) = (new TaskCompletionSource(), 0);
        IAsyncStream<int> stream = shop.Cluster.Client.GetStreamProvider("events").GetStream<int>("numbers", "1");
        await stream.SubscribeAsync(
            async (_, _) =>
            {
                await isOpen.Task;
                Interlocked.Increment(ref received);
            }
        );
        await Task.WhenAll(Enumerable.Range(0, 20).Select(number => stream.OnNextAsync(number)));

        await nodes.Operator.PutAsync("shop/ballast", new byte[QuotaBytes]);
        await Eventually.HoldsAsync(() => IsRejectedAsync(client), isRejected => isRejected, TokenCluster.Timeout, "the quota is reached");
        isOpen.SetResult();

        await Eventually.HoldsAsync(CountEventsAsync, count => count == 0, TokenCluster.Timeout, "the delivered events are deleted");
        Assert.Equal(20, received);
        await Assert.ThrowsAsync<LatticeQuotaException>(() => stream.OnNextAsync(20));

        // Orleans writes the same record before it delivers the first event of a stream.
        await shop.Cluster.Client.GetStreamProvider("events").GetStream<int>("numbers", "2").SubscribeAsync((_, _) => Task.CompletedTask);
        await shop.ReplaceSiloAsync(OrderApplication.Indexed);
        Assert.Equal("1", await shop.FindAsync("code", "X"));

        async Task<int> CountEventsAsync() =>
            await client
                .ScanPrefixAsync("shop/streams/")
                .CountAsync(found => found.KeyText.Contains("}/events/", StringComparison.Ordinal));
    }

    private static async Task<bool> IsRejectedAsync(LatticeClient client) =>
        await Record.ExceptionAsync(() => client.PutAsync("shop/probe", "1")) is LatticeQuotaException;
}
