using Lattice.Client.Core.Applications;
using Orleans.TestingHost;

namespace Lattice.Orleans.Tests.Layouts;

/// <summary>Subscriber classes that only some silos have.</summary>
[Full(Part.Applications)]
public sealed class AbsentSubscriberTests
{
    private static readonly NewsVersion OnlyBilling = new(Queues: 3, HasMail: false);
    private static readonly NewsVersion OnlyMail = new(Queues: 3, HasBilling: false);

    [Fact]
    [Promise]
    public async Task A_class_gets_the_events_of_its_absence_in_order_and_the_others_get_them_once()
    {
        await using NewsApplication news = await NewsApplication.StartAsync(OnlyBilling);
        await KeepEventsForMailAsync(news);
        int receivedBefore = news.Received.Count;

        await news.UnderLoadAsync(() => news.AddSiloAsync(OnlyMail));
        Assert.Equal(0, await news.PublishAsync());

        await news.AssertReceivedInOrderAsync<MailGrain>();
        await news.AwaitSettledAsync(keptEvents: 0);
        Assert.DoesNotContain(news.Received.Skip(receivedBefore), delivery =>
            delivery.Subscriber == typeof(BillingGrain) && delivery.Number <= 3
        );
    }

    [Fact]
    public async Task Events_wait_while_no_silo_has_any_of_their_classes()
    {
        await using NewsApplication news = await NewsApplication.StartAsync(OnlyMail);
        await news.AddSiloAsync(OnlyMail with { HasMail = false });
        await news.Cluster.StopSiloAsync(news.Cluster.Silos[0]);
        await news.Cluster.InitializeClientAsync();
        Assert.Equal(0, await news.PublishAsync());
        await news.AwaitSettledAsync(keptEvents: 12);

        await news.AddSiloAsync(OnlyMail);

        await news.AssertReceivedInOrderAsync<MailGrain>();
    }

    [Fact]
    public async Task A_drain_ends_only_when_a_class_that_has_left_meanwhile_has_its_events()
    {
        await using NewsApplication news = await NewsApplication.StartAsync(OnlyBilling);
        await KeepEventsForMailAsync(news);
        QueueStatus[] queues = await new QueueSurvey(news.Lattice, NewsApplication.Service, "events").ReadAsync(0, CancellationToken.None);
        var drain = new QueueDrain(Queues: 3, queues.ToDictionary(status => status.Queue.Number, status => status.Last), Version: 1);
        StreamLayout draining = (await news.ReadLayoutAsync())! with { Drain = drain };
        await news.Records.UpdateAsync(layout => layout.With("events", draining), CancellationToken.None);

        Task<SiloHandle> mail = news.AddSiloAsync(OnlyMail);
        await news.AwaitLayoutAsync(layout => layout.Drain is null, "the drain ends");

        Assert.Equal(
            36,
            news.Received.Where(got => got.Subscriber == typeof(MailGrain)).DistinctBy(got => (got.Stream, got.Number)).Count()
        );
        await mail;
    }

    [Fact]
    public async Task The_events_of_a_forgotten_class_are_deleted()
    {
        await using NewsApplication news = await NewsApplication.StartAsync(OnlyBilling);
        await KeepEventsForMailAsync(news);
        var queues = new QueueSurvey(news.Lattice, NewsApplication.Service, "events");

        await news.Records.UpdateAsync(layout => layout.With("events", layout.Streams["events"].Forget("mail")), CancellationToken.None);

        await news.AwaitSettledAsync(keptEvents: 0);
        await Eventually.HoldsAsync(
            () => queues.ReadAsync(first: 0, CancellationToken.None),
            all => Array.TrueForAll(all, queue => queue.IsEmpty),
            OrderApplication.Timeout,
            "the cursors are deleted"
        );
    }

    /// <summary>Each stream gets one event while the mail silo runs, and two after its stop.</summary>
    internal static async Task KeepEventsForMailAsync(NewsApplication news)
    {
        SiloHandle mail = await news.AddSiloAsync(OnlyMail);
        await news.AwaitLayoutAsync(layout => Array.Exists(layout.Subscribers, known => known.Class == "mail"), "the class is known");
        await news.AwaitManifestsAsync();
        Assert.Equal(0, await news.PublishAsync());
        await news.AwaitSettledAsync(keptEvents: 0);
        await news.Cluster.StopSiloAsync(mail);
        await news.Cluster.InitializeClientAsync();

        Assert.Equal((0, 0), (await news.PublishAsync(), await news.PublishAsync()));

        await news.AssertReceivedInOrderAsync<BillingGrain>();
        await news.AwaitSettledAsync(keptEvents: 24);
        Assert.Contains(news.Log.Entries, entry => entry.Contains("has the subscriber 'mail'", StringComparison.Ordinal));
    }
}
