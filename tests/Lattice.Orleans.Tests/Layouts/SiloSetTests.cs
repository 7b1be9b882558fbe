using Lattice.Client;
using Lattice.Client.Core.Applications;
using Orleans.TestingHost;

namespace Lattice.Orleans.Tests.Layouts;

/// <summary>Two sets of silos with one service id, as during a blue-green deployment.</summary>
[Full(Part.Applications)]
public sealed class SiloSetTests
{
    private static readonly NewsVersion Blue = new(Queues: 2, HasMail: false) { HasPubSubStore = true, HasArchive = false };
    private static readonly NewsVersion Green = new(Queues: 2) { HasPubSubStore = true };

    [Fact]
    [Promise]
    public async Task The_subscribers_of_both_sets_get_all_events_and_a_grain_that_is_active_in_one_set_gets_them_once()
    {
        await using NewsApplication news = await NewsApplication.StartAsync(Blue);
        TestCluster blue = news.Cluster;
        TestCluster green = await news.AddSetAsync("green", Green);

        // The agents of both sets now know the streams.
        await PublishAsync(news);
        await news.AssertReceivedInOrderAsync<MailGrain>();
        NewsSubscription[] subscriptions =
        [
            await news.SubscribeAsync<DigestGrain>(blue, "blue"),
            await news.SubscribeAsync<DigestGrain>(green, "green"),
            await news.SubscribeAsync<DigestGrain>(green, "idle"),
            await news.SubscribeAsync<ArchiveGrain>(green, "green"),
            await news.SubscribeClientAsync(blue, "blue"),
            await news.SubscribeClientAsync(green, "green"),
        ];
        await NewsApplication.ReaderOf(green, typeof(DigestGrain), "idle").DeactivateAsync();

        await PublishAsync(news);

        await Assert.AllAsync(subscriptions, news.AssertReceivedInOrderAsync);
        await news.AssertReceivedInOrderAsync<BillingGrain>();
        await news.AssertReceivedInOrderAsync<MailGrain>();
        await news.AwaitSettledAsync(keptEvents: 0);
        Assert.Distinct(news.Received.Where(got => got.Subscriber != typeof(DigestGrain) || got.Name == "blue"));
        Assert.Equal(
            2,
            news.Received.Count(got => got is { Name: "green", Stream: "0", Number: 6 } && got.Subscriber == typeof(DigestGrain))
        );
        Assert.Equal(0, await CountDeadLettersAsync(news));
    }

    [Fact]
    public async Task After_a_rollback_the_subscriptions_of_the_ended_set_go_on_and_its_classes_get_their_events_when_it_returns()
    {
        await using NewsApplication news = await NewsApplication.StartAsync(Blue);
        TestCluster green = await news.AddSetAsync("green", Green);
        NewsSubscription digest = await news.SubscribeAsync<DigestGrain>(green, "ada");
        NewsSubscription archive = await news.SubscribeAsync<ArchiveGrain>(green, "ada");
        await PublishAsync(news);

        await news.EndSetAsync(green, kills: false);
        await PublishAsync(news);
        await news.AwaitLayoutAsync(layout => !layout.IsShared, "green has left");
        await PublishAsync(news);
        await news.AssertReceivedInOrderAsync(digest);
        await news.AddSetAsync("green", Green);

        await news.AssertReceivedInOrderAsync(archive);
        await news.AssertReceivedInOrderAsync<MailGrain>();
        await news.AwaitSettledAsync(keptEvents: 0);
        Assert.Equal(0, await CountDeadLettersAsync(news));
    }

    [Fact]
    public async Task A_subscription_that_ends_through_one_set_ends_in_both()
    {
        await using NewsApplication news = await NewsApplication.StartAsync(Blue);
        NewsSubscription ada = await news.SubscribeAsync<DigestGrain>(news.Cluster, "ada");
        TestCluster green = await news.AddSetAsync("green", Green);
        await PublishAsync(news);
        await news.AssertReceivedInOrderAsync(ada);

        await NewsApplication.ReaderOf(green, typeof(DigestGrain), "ada").UnsubscribeAsync();
        await PublishAsync(news);

        await news.AwaitSettledAsync(keptEvents: 0);
        Assert.Equal(3, news.Received.Where(got => got.Name == "ada").Max(got => got.Number));
    }

    [Fact]
    public async Task A_set_does_not_start_beside_a_running_one_of_version_0_6_0()
    {
        var lattice = new InMemoryLatticeClient();
        byte[] key = RecordKey.Prefix("news", Folders.Silos, "blue", "127.0.0.1:11111@1", AnnouncedSilo.PartOfStreams("events"))[..^1];
        byte[] announcement = """{"format":1,"application":"News","wants":{"queues":8,"relaysOutboxEvents":false}}"""u8.ToArray();
        await lattice.PutAsync(key, announcement);

        Task start = LoneSilo.RunAsync(lattice, "news", silo => silo.AddLatticeGrainStorage("PubSubStore").AddLatticeStreams("events"));
        await Eventually.HoldsAsync(
            () => lattice.PutAsync(key, announcement),
            _ => start.IsCompleted,
            OrderApplication.Timeout,
            "the start ends"
        );

        Exception refused = await Assert.ThrowsAsync<OrleansConfigurationException>(() => start);
        Assert.Contains("Deploy this version once with the ClusterId 'blue'", refused.Message, StringComparison.Ordinal);
    }

    /// <summary>Each stream gets three events.</summary>
    private static async Task PublishAsync(NewsApplication news) =>
        Assert.Equal((0, 0, 0), (await news.PublishAsync(), await news.PublishAsync(), await news.PublishAsync()));

    private static ValueTask<int> CountDeadLettersAsync(NewsApplication news) =>
        news.Lattice.ScanAsync().CountAsync(found => found.KeyText.Contains("}/dead/", StringComparison.Ordinal));
}
