using System.Collections.Concurrent;
using Lattice.Client;
using Lattice.Client.Core.Applications;
using Lattice.Orleans.Connections;
using Lattice.Orleans.Tests.Classes;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;
using Orleans.Configuration;
using Orleans.Metadata;
using Orleans.Runtime.Placement;
using Orleans.Streams;
using Orleans.TestingHost;

namespace Lattice.Orleans.Tests.Layouts;

/// <summary>The configuration of a silo.</summary>
internal sealed record NewsVersion(int Queues, bool Relays = false, bool HasBilling = true, bool HasMail = true)
{
    public LoginIndex Logins { get; init; } = new(Name: null);

    /// <summary>The clock of the providers.</summary>
    public TimeProvider Time { get; init; } = TimeProvider.System;

    /// <summary>Whether the provider serves explicit subscriptions. All silos of an application have the same value.</summary>
    public bool HasPubSubStore { get; init; }

    public bool HasArchive { get; init; } = true;

    /// <summary>The version of the classes of profiles; null if the silo stores none.</summary>
    public int? Profiles { get; init; }
}

/// <summary>An explicit subscriber of <see cref="NewsReader.Streams"/>.</summary>
/// <param name="Class">Its grain class, or <see cref="IClusterClient"/>.</param>
/// <param name="Name">Its key.</param>
/// <param name="Before">For each stream, the last event that may have been published before the subscription.</param>
internal sealed record NewsSubscription(Type Class, string Name, int[] Before);

/// <summary>Sets of silos with subscriber classes and an index of logins. Each has a client whose <c>QueueCount</c> no silo has.</summary>
internal sealed class NewsApplication : IAsyncDisposable
{
    public const string Service = "news";

    private const int Streams = 12;
    private const int QueuesOfClient = 13;

    private readonly int[] _acknowledged = new int[Streams];
    private volatile TestCluster[] _sets = [];
    private NewsVersion _next = null!;

    public required ILatticeClient Lattice { get; init; }

    public RecordedLog Log { get; } = new();

    public ConcurrentQueue<Delivery> Received { get; } = [];

    /// <summary>The running sets of silos, oldest first.</summary>
    public IReadOnlyList<TestCluster> Sets => _sets;

    /// <summary>The newest set, which gets the traffic.</summary>
    public TestCluster Cluster => _sets[^1];

    public LayoutRecords Records => new(Lattice, Service);

    public static async Task<NewsApplication> StartAsync(NewsVersion version, ILatticeClient? lattice = null)
    {
        var news = new NewsApplication { Lattice = lattice ?? new InMemoryLatticeClient() };
        await news.AddSetAsync("blue", version);
        await news.AwaitLayoutAsync(layout => layout.Subscribers is not [], "the first silo has stored the layout");
        return news;
    }

    /// <summary>Starts a set with one silo.</summary>
    public async Task<TestCluster> AddSetAsync(string clusterId, NewsVersion version)
    {
        _next = version;
        TestCluster added = await TestSilos.StartAsync(Lattice, Service, Configure, ConfigureClient, clusterId: clusterId);
        _sets = [.. _sets, added];
        return added;
    }

    /// <summary>The silos are declared dead afterwards, so that their <c>ClusterId</c> can return at once.</summary>
    public async Task EndSetAsync(TestCluster ended, bool kills)
    {
        _sets = [.. _sets.Except([ended])];
        await Task.WhenAll(ended.Silos.ToArray().Select(silo => kills ? ended.KillSiloAsync(silo) : ended.StopSiloAsync(silo)));
        await ended.KillClientAsync();
        await ended.DisposeAsync();
        byte[] members = RecordKey.Prefix(Service, Folders.Members, ended.Options.ClusterId)[..^1];
        await Lattice.PutAsync(members, LostSilos.DeclareDead((await Lattice.GetAsync(members))!.Value.Span)!);
    }

    public static INewsReader ReaderOf(TestCluster set, Type type, string name) => set.Client.GetGrain<INewsReader>(name, type.FullName);

    /// <summary>Lets a grain subscribe through a set.</summary>
    public async Task<NewsSubscription> SubscribeAsync<TReader>(TestCluster set, string name)
        where TReader : NewsReader
    {
        INewsReader reader = ReaderOf(set, typeof(TReader), name);
        await reader.SubscribeAsync();

        // Orleans' agent calls a new subscriber before it delivers to it. This call comes after that one.
        Assert.Equal(NewsReader.Streams.Length, await reader.CountSubscriptionsAsync());
        return SubscribedNow(typeof(TReader), name);
    }

    /// <summary>Lets the Orleans client of a set subscribe.</summary>
    public async Task<NewsSubscription> SubscribeClientAsync(TestCluster set, string name)
    {
        foreach (string key in NewsReader.Streams.Select(stream => $"{stream}"))
        {
            await set
                .Client.GetStreamProvider("events")
                .GetStream<int>("news", key)
                .SubscribeAsync((number, token) => Receive(key, number, token));
        }

        return SubscribedNow(typeof(IClusterClient), name);

        Task Receive(string stream, int number, StreamSequenceToken? token)
        {
            Received.Enqueue(new Delivery(typeof(IClusterClient), stream, number, token!.SequenceNumber) { Name = name });
            return Task.CompletedTask;
        }
    }

    public static async Task UnsubscribeClientAsync(TestCluster set)
    {
        foreach (int key in NewsReader.Streams)
        {
            IAsyncStream<int> stream = set.Client.GetStreamProvider("events").GetStream<int>("news", $"{key}");
            await Task.WhenAll((await stream.GetAllSubscriptionHandles()).Select(handle => handle.UnsubscribeAsync()));
        }
    }

    public Task<SiloHandle> AddSiloAsync(NewsVersion version)
    {
        _next = version;
        return Cluster.StartAdditionalSiloAsync();
    }

    public LatticeGrainStates StatesOf(SiloHandle silo) =>
        Cluster.GetSiloServiceProvider(silo.SiloAddress).GetRequiredService<LatticeGrainStates>();

    /// <inheritdoc cref="ILoginGrain.TakeAsync"/>
    /// <param name="grain">Key of the grain.</param>
    /// <param name="login">The value.</param>
    /// <param name="silo">Activates the grain if it is not active; null: the newest silo.</param>
    public async Task<string?> TakeAsync(string grain, string login, SiloHandle? silo = null)
    {
        SiloAddress address = (silo ?? Cluster.Silos[^1]).SiloAddress;
        RequestContext.Set(IPlacementDirector.PlacementHintKey, address);
        IGrainFactory grains = Cluster.GetSiloServiceProvider(address).GetRequiredService<IGrainFactory>();
        return await grains.GetGrain<ILoginGrain>(LoginIndex.IdOf(grain)).TakeAsync(login);
    }

    public async Task<StreamLayout> AwaitLayoutAsync(Func<StreamLayout, bool> holds, string what) =>
        (await Eventually.HoldsAsync(ReadLayoutAsync, layout => layout is not null && holds(layout), OrderApplication.Timeout, what))!;

    /// <summary>Waits until each silo knows the classes of all others. A new class gets no earlier events.</summary>
    public Task AwaitManifestsAsync() =>
        Eventually.HoldsAsync(
            () =>
                Cluster.Silos.All(silo =>
                    Cluster.GetSiloServiceProvider(silo.SiloAddress).GetRequiredService<IClusterManifestProvider>().Current.Silos.Count
                    == Cluster.Silos.Count
                ),
            OrderApplication.Timeout,
            "the silos know each other"
        );

    public async Task<StreamLayout?> ReadLayoutAsync() =>
        (await Records.ReadAsync(CancellationToken.None)).Streams.GetValueOrDefault("events");

    /// <summary>Publishes the next event of each stream, half of them through an outbox. A failed one is repeated next time.</summary>
    /// <returns>The number of failures.</returns>
    public async Task<int> PublishAsync() => (await Task.WhenAll(Enumerable.Range(0, Streams).Select(TryPublishAsync))).Count(ok => !ok);

    /// <summary>Publishes all the time during an action.</summary>
    public async Task UnderLoadAsync(Func<Task> action)
    {
        Task running = action();
        using var pace = new PeriodicTimer(TimeSpan.FromMilliseconds(100));
        while (!running.IsCompleted && await pace.WaitForNextTickAsync())
        {
            await PublishAsync();
        }

        await running;
    }

    /// <summary>Waits until a class has all acknowledged events, and checks that each stream's first arrived in order.</summary>
    public Task AssertReceivedInOrderAsync<TSubscriber>() =>
        AssertReceivedInOrderAsync(new NewsSubscription(typeof(TSubscriber), "", new int[Streams]), [.. Enumerable.Range(0, Streams)]);

    /// <summary>The same for the events after an explicit subscription.</summary>
    public Task AssertReceivedInOrderAsync(NewsSubscription subscription) => AssertReceivedInOrderAsync(subscription, NewsReader.Streams);

    /// <summary>Waits until each stream has more events.</summary>
    public Task AwaitPublishedAsync(int events)
    {
        int[] wanted = [.. _acknowledged.Select(number => number + events)];
        return Eventually.HoldsAsync(
            () => _acknowledged.Zip(wanted).All(pair => pair.First >= pair.Second),
            OrderApplication.Timeout,
            "events are published"
        );
    }

    /// <summary>Waits until all events count as delivered, and so many are still stored.</summary>
    public async Task AwaitSettledAsync(int keptEvents) =>
        await Eventually.HoldsAsync(CountAsync, counts => counts == (0, keptEvents), OrderApplication.Timeout, "the queues are settled");

    public async ValueTask DisposeAsync()
    {
        await Task.WhenAll(_sets.Select(set => set.DisposeAsync().AsTask()));
        Log.Dispose();
    }

    private static void ConfigureClient(IClientBuilder client) => client.AddLatticeStreams("events", o => o.QueueCount = QueuesOfClient);

    /// <summary>Each stream may have one event on its way.</summary>
    private NewsSubscription SubscribedNow(Type type, string name) => new(type, name, [.. _acknowledged.Select(number => number + 1)]);

    private async Task AssertReceivedInOrderAsync(NewsSubscription subscriber, int[] streams)
    {
        int[] acknowledged = [.. _acknowledged];
        await Eventually.HoldsAsync(
            () => Task.FromResult(string.Join(' ', streams.SelectMany(Missing))),
            missing => missing is "",
            OrderApplication.Timeout,
            $"{subscriber.Class.Name} {subscriber.Name} gets all events"
        );
        foreach (int stream in streams)
        {
            Delivery[] first = FirstOf(stream);
            Assert.Equal(Enumerable.Range(subscriber.Before[stream] + 1, first.Length), first.Select(delivery => delivery.Number));
            Assert.Equal(first.Select(delivery => delivery.Token).Order(), first.Select(delivery => delivery.Token));
        }

        Delivery[] FirstOf(int stream) =>
            [
                .. Received
                    .Where(got => got.Subscriber == subscriber.Class && got.Name == subscriber.Name && got.Stream == $"{stream}")
                    .Where(got => got.Number > subscriber.Before[stream])
                    .DistinctBy(got => got.Number),
            ];

        IEnumerable<string> Missing(int stream) =>
            Enumerable
                .Range(1, acknowledged[stream])
                .Skip(subscriber.Before[stream])
                .Except(FirstOf(stream).Select(got => got.Number))
                .Select(number => $"{stream}:{number}");
    }

    private async Task<(long Undelivered, int Stored)> CountAsync() =>
        (
            (await new QueueSurvey(Lattice, Service, "events").ReadAsync(first: 0, CancellationToken.None)).Sum(queue => queue.Length),
            await Lattice.ScanAsync().CountAsync(found => found.KeyText.Contains("}/events/", StringComparison.Ordinal))
        );

    private async Task<bool> TryPublishAsync(int stream)
    {
        int number = _acknowledged[stream] + 1;
        Exception? failure = await Record.ExceptionAsync(() =>
            stream % 2 == 0
                ? Cluster.Client.GetStreamProvider("events").GetStream<int>("news", $"{stream}").OnNextAsync(number)
                : Cluster.Client.GetGrain<INewsWriter>($"{stream}").PublishAsync(number)
        );
        _acknowledged[stream] = failure is null ? number : number - 1;
        return failure is null;
    }

    private void Configure(ISiloBuilder silo)
    {
        NewsVersion version = _next;
        if (version.HasPubSubStore)
        {
            silo.AddLatticeGrainStorage("PubSubStore");
        }

        if (version.Profiles is { } profiles)
        {
            silo.WithVersion(profiles);
        }

        silo.ConfigureLogging(logging => logging.AddProvider(Log))
            .AddLatticeGrainStorageAsDefault(version.Logins.AddTo)
            .AddLatticeStreams("events", o => (o.QueueCount, o.RelaysOutboxEvents) = (version.Queues, version.Relays), ConfigureStreams)
            .Services.AddSingleton(Received)
            .AddSingleton(new ProviderClock(version.Time))
            .AddSingleton<IGrainTypeProvider, LoginGrainType>()
            .PostConfigure<GrainTypeOptions>(o =>
                o.Classes.RemoveWhere(type =>
                    type == version.Logins.UnusedGrain
                    || (type == typeof(BillingGrain) && !version.HasBilling)
                    || (type == typeof(MailGrain) && !version.HasMail)
                    || (type == typeof(ArchiveGrain) && !version.HasArchive)
                )
            );

        void ConfigureStreams(ISiloPersistentStreamConfigurator streams) =>
            streams.ConfigureStreamPubSub(
                version.HasPubSubStore ? StreamPubSubType.ExplicitGrainBasedAndImplicit : StreamPubSubType.ImplicitOnly
            );
    }
}
