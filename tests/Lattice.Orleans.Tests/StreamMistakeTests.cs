using Lattice.Client;
using Lattice.Orleans.Tests.Layouts;
using Orleans.Serialization;
using Orleans.Streams;
using Orleans.TestingHost;

namespace Lattice.Orleans.Tests;

[Alias("test.careless-publisher")]
public interface ICarelessPublisher : IGrainWithStringKey
{
    [Alias("publish")]
    Task PublishAsync(int? length, bool usesOutbox);

    [Alias("subscribe")]
    Task SubscribeAsync();
}

internal sealed class CarelessPublisherGrain([PersistentState("last")] IPersistentState<Cart> last, StateOutbox<Cart> outbox)
    : Grain,
        ICarelessPublisher
{
    private IAsyncStream<object> Stream => this.GetStreamProvider("events").GetStream<object>("mistakes", "all");

    /// <summary>Without a length, the event has no serializer.</summary>
    public Task PublishAsync(int? length, bool usesOutbox)
    {
        object item = length is null ? new Unserializable() : new string('x', length.Value);
        if (!usesOutbox)
        {
            return Stream.OnNextAsync(item);
        }

        outbox.Publish(Stream, item);
        return last.WriteStateAsync();
    }

    public Task SubscribeAsync() => Stream.SubscribeAsync((object _, StreamSequenceToken? _) => Task.CompletedTask);

    private sealed class Unserializable;
}

/// <summary>A mistake that no retry can cure reaches the caller of a grain as its own error, not as a timeout.</summary>
[Full(Part.Security)]
public sealed class StreamMistakeTests
{
    [Fact]
    public async Task A_silo_without_a_store_for_subscriptions_does_not_start()
    {
        Exception refused = await Assert.ThrowsAsync<OrleansConfigurationException>(() =>
            LoneSilo.RunAsync(new InMemoryLatticeClient(), "shop", silo => silo.AddLatticeStreams("events"))
        );

        Assert.Contains("PubSubStore", refused.Message, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task An_event_that_is_too_large_or_has_no_serializer_is_rejected(bool relays)
    {
        await using var lattice = new LatticeFixture();
        await lattice.InitializeAsync();
        await using TestCluster shop = await StartAsync(lattice.Client, relays);

        await Assert.AllAsync([false, true], async usesOutbox =>
        {
            await AssertFailsAsync<LatticeRequestException>(NewPublisher(shop).PublishAsync(2 << 20, usesOutbox));
            await AssertFailsAsync<CodecNotFoundException>(NewPublisher(shop).PublishAsync(length: null, usesOutbox));
        });
    }

    [Theory]
    [InlineData("write:shop/members/ write:shop/state/last/")]
    [InlineData("write:shop/members/ read:shop/")]
    public async Task A_missing_grant_is_named(string grants)
    {
        await using TokenCluster nodes = await TokenCluster.StartAsync();
        await using LatticeClient client = await nodes.ConnectAsync(await nodes.CreateAsync("shop", grants));
        await using TestCluster shop = await StartAsync(client, relays: false);

        await AssertFailsAsync<LatticeAccessException>(NewPublisher(shop).PublishAsync(1, usesOutbox: false));
        await AssertFailsAsync<LatticeAccessException>(NewPublisher(shop).SubscribeAsync());
        await AssertFailsAsync<LatticeAccessException>(
            shop.Client.GetStreamProvider("events").GetStream<int>("mistakes", "all").OnNextAsync(1)
        );
    }

    private static async Task AssertFailsAsync<TException>(Task call) =>
        Assert.IsType<TException>((await Assert.ThrowsAnyAsync<Exception>(() => call)).GetBaseException());

    private static ICarelessPublisher NewPublisher(TestCluster shop) => shop.Client.GetGrain<ICarelessPublisher>($"{Guid.NewGuid()}");

    private static Task<TestCluster> StartAsync(ILatticeClient lattice, bool relays) =>
        TestSilos.StartAsync(
            lattice,
            "shop",
            silo =>
                silo.AddLatticeGrainStorageAsDefault()
                    .AddLatticeGrainStorage("PubSubStore")
                    .AddLatticeStreams("events", o => o.RelaysOutboxEvents = relays),
            client => client.AddLatticeStreams("events")
        );
}
