using Lattice.Client;
using Lattice.Client.Core.Applications;
using Lattice.Grains.Requests;
using Orleans.Streams;
using Orleans.Streams.Core;
using Orleans.TestingHost;

namespace Lattice.Orleans.Tests.Layouts;

[ImplicitStreamSubscription("print-jobs")]
internal sealed class PrinterGrain : Grain, INewsSubscriber, IStreamSubscriptionObserver
{
    public Task OnSubscribed(IStreamSubscriptionHandleFactory handleFactory) =>
        handleFactory.Create<int>().ResumeAsync((int _, StreamSequenceToken? _) => throw new InvalidOperationException("No paper."));
}

[Full(Part.Applications)]
public sealed class DeadLetterTests
{
    [Fact]
    public async Task A_dead_letter_has_the_time_of_its_event_and_the_exception_of_its_subscriber()
    {
        var lattice = new InMemoryLatticeClient();
        await using TestCluster cluster = await TestSilos.StartAsync(
            lattice,
            "office",
            silo => silo.AddLatticeStreams("events", o => (o.QueueCount, o.MaxDeliveryAttempts) = (1, 1), GiveUpSoon),
            client => client.AddLatticeStreams("events", o => o.QueueCount = 1)
        );
        DateTimeOffset began = DateTimeOffset.UtcNow.AddSeconds(-1);

        await cluster.Client.GetStreamProvider("events").GetStream<int>("print-jobs", "7").OnNextAsync(1);

        var queue = new StreamQueue("office", "events", 0);
        byte[] key = queue.DeadLetterOf(token: 1, isUnreadable: false);
        LatticeRecord? letter = await Eventually.HoldsAsync(
            () => lattice.GetAsync(key),
            found => found is not null,
            OrderApplication.Timeout,
            "it fails"
        );
        DeliveryError error = DeliveryError.Decode(await lattice.GetAsync(queue.ErrorOf(key)))!;
        Assert.Equal(
            ("print-jobs/7", "printer/7", "System.InvalidOperationException: No paper."),
            (error.Stream, error.Subscriber, error.Error)
        );
        Assert.InRange(EventTime.Of(letter!.Value.Span)!.Value, began, error.At);

        static void GiveUpSoon(ISiloPersistentStreamConfigurator streams)
        {
            streams.ConfigureStreamPubSub(StreamPubSubType.ImplicitOnly);
            streams.ConfigurePullingAgent(agent => agent.Configure(o => o.MaxEventDeliveryTime = TimeSpan.FromSeconds(1)));
        }
    }
}
