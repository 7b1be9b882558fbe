using System.Collections.Concurrent;
using Lattice.Client;
using Microsoft.Extensions.DependencyInjection;
using Orleans.Configuration;
using Orleans.Streams;
using Orleans.Streams.Core;
using Orleans.TestingHost;

namespace Lattice.Orleans.Tests.Consistency;

[Alias("test.sink-grain")]
public interface ISinkGrain : IGrainWithStringKey;

[ImplicitStreamSubscription("sink")]
internal sealed class SinkGrain(ConcurrentQueue<int> received) : Grain, ISinkGrain, IStreamSubscriptionObserver
{
    public Task OnSubscribed(IStreamSubscriptionHandleFactory handleFactory) =>
        handleFactory
            .Create<int>()
            .ResumeAsync(
                (number, _) =>
                {
                    received.Enqueue(number);
                    return Task.CompletedTask;
                }
            );
}

[Full(Part.Applications)]
public sealed class AbsentSubscriberTests
{
    private readonly InMemoryLatticeClient _lattice = new();
    private readonly ConcurrentQueue<int> _received = [];
    private bool _hostsSubscriber = true;

    [Fact]
    public async Task Events_wait_while_no_silo_has_the_class_of_their_implicit_subscriber()
    {
        await using TestCluster silos = await TestSilos.StartAsync(_lattice, "news", Configure);
        await PublishAsync(silos, first: 0);
        await AssertReceivedAsync(10);
        await silos.StopSiloAsync(silos.Silos[0]);
        _hostsSubscriber = false;
        await silos.StartAdditionalSiloAsync();

        await PublishAsync(silos, first: 10);
        await Eventually.HoldsAsync(
            () =>
                _lattice
                    .ScanPrefixAsync("news/streams/")
                    .CountAsync(found => found.KeyText.Contains("}/events/", StringComparison.Ordinal))
                    .AsTask(),
            queued => queued == 0,
            OrderApplication.Timeout,
            "the events have left the queues"
        );
        _hostsSubscriber = true;
        await silos.StartAdditionalSiloAsync();
        await PublishAsync(silos, first: 20);

        await AssertReceivedAsync(30);
    }

    private static Task PublishAsync(TestCluster silos, int first)
    {
        IStreamProvider streams = silos
            .GetSiloServiceProvider(silos.Silos[0].SiloAddress)
            .GetRequiredKeyedService<IStreamProvider>("events");
        return Task.WhenAll(
            Enumerable.Range(first, 10).Select(number => streams.GetStream<int>("sink", $"{number % 10}").OnNextAsync(number))
        );
    }

    private async Task AssertReceivedAsync(int events) =>
        await Eventually.HoldsAsync(
            () => Task.FromResult(_received.Distinct().Count()),
            count => count == events,
            OrderApplication.Timeout,
            "all events arrive"
        );

    private void Configure(ISiloBuilder silo) =>
        silo.AddLatticeGrainStorage("PubSubStore")
            .AddLatticeStreams("events")
            .Services.AddSingleton(_received)
            .PostConfigure<GrainTypeOptions>(o => o.Classes.RemoveWhere(type => type == typeof(SinkGrain) && !_hostsSubscriber));
}
