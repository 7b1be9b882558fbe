using Lattice.Client;
using Lattice.Client.Core.Applications;
using Lattice.Orleans.Streams;
using Microsoft.Extensions.DependencyInjection;
using Orleans.Configuration;
using Orleans.Streams;

namespace Lattice.Orleans.Tests.Layouts;

/// <summary>Processes with different options for their queues.</summary>
[Full(Part.Applications)]
public sealed class QueueLayoutTests
{
    [Theory]
    [InlineData(5, false, 2, true)]
    [InlineData(2, true, 7, false)]
    public async Task The_queues_change_under_load_once_all_silos_want_that(int queues, bool relays, int nextQueues, bool nextRelays)
    {
        await using NewsApplication news = await NewsApplication.StartAsync(new NewsVersion(queues, relays));
        await news.AddSiloAsync(new NewsVersion(nextQueues, nextRelays));
        Assert.Equal(0, await news.PublishAsync());
        await news.AssertReceivedInOrderAsync<MailGrain>();
        Assert.Equal(new QueuePlan(queues, relays), (await news.ReadLayoutAsync())!.Plan);

        await news.UnderLoadAsync(async () =>
        {
            await news.Cluster.StopSiloAsync(news.Cluster.Silos[0]);
            await news.AwaitLayoutAsync(
                layout => layout.Plan == new QueuePlan(nextQueues, nextRelays) && layout.Drain is null,
                "the change"
            );
        });
        Assert.Equal(0, await news.PublishAsync());

        await news.AssertReceivedInOrderAsync<MailGrain>();
        await news.AssertReceivedInOrderAsync<BillingGrain>();
        await news.AwaitSettledAsync(keptEvents: 0);
        Assert.Empty((await news.ReadLayoutAsync())!.Strays);
    }

    [Fact]
    public async Task An_event_that_version_0_5_0_has_put_into_another_queue_is_delivered()
    {
        await using NewsApplication news = await NewsApplication.StartAsync(new NewsVersion(Queues: 2));
        var streams = (LatticeStreamAdapter)news.Cluster.GetSiloServiceProvider().GetRequiredKeyedService<IQueueAdapterFactory>("events");
        var stray = new StreamQueue(NewsApplication.Service, "events", 11);

        await news.Lattice.PutAsync(stray.KeyOf(1), streams.Encode(StreamId.Create("news", "stray"), [1], requestContext: null).Value);
        await news.Lattice.PutAsync(stray.Last, StreamQueue.EncodeNumber(1));

        await news.AwaitSettledAsync(keptEvents: 0);
        Assert.Equal(["stray", "stray"], news.Received.Select(delivery => delivery.Stream));
        Assert.Contains(news.Log.Entries, entry => entry.Contains("there are events in the queues 11", StringComparison.Ordinal));
    }

    [Fact]
    public async Task A_client_cancels_the_change_of_silos_that_have_ended()
    {
        await using NewsApplication news = await NewsApplication.StartAsync(new NewsVersion(Queues: 2));
        await news.Cluster.StopSiloAsync(news.Cluster.Silos[0]);
        StreamLayout changing = (await news.ReadLayoutAsync())! with { Change = new QueueChange(new QueuePlan(3, false), Version: 1) };
        await news.Records.UpdateAsync(layout => layout.With("events", changing), CancellationToken.None);

        await news.Cluster.Client.GetStreamProvider("events").GetStream<int>("news", "0").OnNextAsync(1);

        Assert.Null((await news.ReadLayoutAsync())!.Change);
    }

    [Fact]
    public async Task With_a_balancer_that_asks_once_the_queues_change_only_while_they_are_empty()
    {
        var lattice = new InMemoryLatticeClient();
        var records = new LayoutRecords(lattice, "news");
        var queue = new StreamQueue("news", "events", 5);
        await records.UpdateAsync(layout => layout.With("events", StreamLayout.Of(new QueuePlan(8, false))), CancellationToken.None);
        await lattice.PutAsync(queue.Last, StreamQueue.EncodeNumber(1));

        Exception refused = await Assert.ThrowsAsync<OrleansConfigurationException>(() =>
            LoneSilo.RunAsync(lattice, "news", AddThreeQueues)
        );
        await lattice.PutAsync(queue.Delivered, StreamQueue.EncodeNumber(1));
        await LoneSilo.RunAsync(lattice, "news", AddThreeQueues);

        Assert.Contains("has 8 queues, but QueueCount is 3", refused.Message, StringComparison.Ordinal);
        Assert.Equal(3, (await records.ReadAsync(CancellationToken.None)).Streams["events"].Plan.Queues);

        static void AddThreeQueues(ISiloBuilder silo) =>
            silo.Configure<SiloOptions>(o => o.SiloName = "only")
                .Configure<StaticClusterDeploymentOptions>(o => o.SiloNames = ["only"])
                .AddLatticeGrainStorage("PubSubStore")
                .AddLatticeStreams("events", o => o.QueueCount = 3, streams => streams.UseStaticClusterConfigDeploymentBalancer());
    }
}
