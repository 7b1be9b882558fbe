using System.Collections.Concurrent;
using Orleans.Streams;
using Orleans.Streams.Core;

namespace Lattice.Orleans.Tests.Layouts;

/// <summary>An event that a subscriber has received. The numbers of each stream begin with 1.</summary>
internal sealed record Delivery(Type Subscriber, string Stream, int Number, long Token)
{
    /// <summary>Name of an explicit subscriber; empty for an implicit one.</summary>
    public string Name { get; init; } = "";
}

[Alias("test.news-subscriber")]
public interface INewsSubscriber : IGrainWithStringKey;

[Alias("test.news-reader")]
public interface INewsReader : IGrainWithStringKey
{
    [Alias("subscribe")]
    Task SubscribeAsync();

    [Alias("unsubscribe")]
    Task UnsubscribeAsync();

    [Alias("count")]
    Task<int> CountSubscriptionsAsync();

    [Alias("deactivate")]
    Task DeactivateAsync();
}

[Alias("test.news-writer")]
public interface INewsWriter : IGrainWithStringKey
{
    [Alias("publish")]
    Task PublishAsync(int number);
}

internal abstract class NewsSubscriber(ConcurrentQueue<Delivery> received) : Grain, INewsSubscriber, IStreamSubscriptionObserver
{
    public Task OnSubscribed(IStreamSubscriptionHandleFactory handleFactory) => handleFactory.Create<int>().ResumeAsync(ReceiveAsync);

    private Task ReceiveAsync(int number, StreamSequenceToken? token)
    {
        received.Enqueue(new Delivery(GetType(), this.GetPrimaryKeyString(), number, token!.SequenceNumber));
        return Task.CompletedTask;
    }
}

[ImplicitStreamSubscription("news")]
internal sealed class BillingGrain(ConcurrentQueue<Delivery> received) : NewsSubscriber(received);

[ImplicitStreamSubscription("news")]
internal sealed class MailGrain(ConcurrentQueue<Delivery> received) : NewsSubscriber(received);

/// <summary>Subscribes explicitly, and resumes its subscriptions in each activation.</summary>
internal abstract class NewsReader(ConcurrentQueue<Delivery> received) : Grain, INewsReader
{
    /// <summary>One is published directly, and one through an outbox.</summary>
    public static readonly int[] Streams = [0, 1];

    public override async Task OnActivateAsync(CancellationToken cancellationToken)
    {
        foreach (StreamSubscriptionHandle<int> handle in await FindHandlesAsync())
        {
            StreamId stream = handle.StreamId;
            await handle.ResumeAsync((number, token) => ReceiveAsync(stream, number, token));
        }
    }

    public Task SubscribeAsync() =>
        Task.WhenAll(
            OpenStreams().Select(stream => stream.SubscribeAsync((number, token) => ReceiveAsync(stream.StreamId, number, token)))
        );

    public async Task UnsubscribeAsync() => await Task.WhenAll((await FindHandlesAsync()).Select(handle => handle.UnsubscribeAsync()));

    public async Task<int> CountSubscriptionsAsync() => (await FindHandlesAsync()).Length;

    public Task DeactivateAsync()
    {
        DeactivateOnIdle();
        return Task.CompletedTask;
    }

    private IEnumerable<IAsyncStream<int>> OpenStreams() =>
        Streams.Select(stream => this.GetStreamProvider("events").GetStream<int>("news", $"{stream}"));

    private async Task<StreamSubscriptionHandle<int>[]> FindHandlesAsync() =>
        [.. (await Task.WhenAll(OpenStreams().Select(stream => stream.GetAllSubscriptionHandles()))).SelectMany(handles => handles)];

    private Task ReceiveAsync(StreamId stream, int number, StreamSequenceToken? token)
    {
        received.Enqueue(
            new Delivery(GetType(), stream.GetKeyAsString(), number, token!.SequenceNumber) { Name = this.GetPrimaryKeyString() }
        );
        return Task.CompletedTask;
    }
}

/// <summary>All versions have this class.</summary>
internal sealed class DigestGrain(ConcurrentQueue<Delivery> received) : NewsReader(received);

internal sealed class ArchiveGrain(ConcurrentQueue<Delivery> received) : NewsReader(received);

/// <summary>Publishes through its outbox.</summary>
internal sealed class NewsWriterGrain([PersistentState("news")] IPersistentState<Cart> last, StateOutbox<Cart> outbox) : Grain, INewsWriter
{
    public Task PublishAsync(int number)
    {
        last.State.Item = $"{number}";
        outbox.Publish(this.GetStreamProvider("events").GetStream<int>("news", this.GetPrimaryKeyString()), number);
        return last.WriteStateAsync();
    }
}
