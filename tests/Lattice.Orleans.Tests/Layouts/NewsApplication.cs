using System.Collections.Concurrent;
using Lattice.Client;
using Lattice.Client.Core.Applications;
using Lattice.Orleans.Connections;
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
}

/// <summary>Silos with two subscriber classes and an index of logins, and a client whose <c>QueueCount</c> no silo has.</summary>
internal sealed class NewsApplication : IAsyncDisposable
{
    public const string Service = "news";

    private const int Streams = 12;
    private const int QueuesOfClient = 13;

    private readonly int[] _acknowledged = new int[Streams];
    private NewsVersion _next = null!;

    public required ILatticeClient Lattice { get; init; }

    public RecordedLog Log { get; } = new();

    public ConcurrentQueue<Delivery> Received { get; } = [];

    public TestCluster Cluster { get; private set; } = null!;

    public LayoutRecords Records => new(Lattice, Service);

    public static async Task<NewsApplication> StartAsync(NewsVersion version, ILatticeClient? lattice = null)
    {
        var news = new NewsApplication { _next = version, Lattice = lattice ?? new InMemoryLatticeClient() };
        news.Cluster = await TestSilos.StartAsync(news.Lattice, Service, news.Configure, ConfigureClient);
        await news.AwaitLayoutAsync(layout => layout.Subscribers is not [], "the first silo has stored the layout");
        return news;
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
    public async Task AssertReceivedInOrderAsync<TSubscriber>()
    {
        await Eventually.HoldsAsync(
            () => Task.FromResult(string.Join(' ', Enumerable.Range(0, Streams).SelectMany(Missing))),
            missing => missing is "",
            OrderApplication.Timeout,
            $"{typeof(TSubscriber).Name} gets all events"
        );
        foreach (Delivery[] first in Enumerable.Range(0, Streams).Select(FirstOf))
        {
            Assert.Equal(Enumerable.Range(1, first.Length), first.Select(delivery => delivery.Number));
            Assert.Equal(first.Select(delivery => delivery.Token).Order(), first.Select(delivery => delivery.Token));
        }

        Delivery[] FirstOf(int stream) =>
            [.. Received.Where(got => got.Subscriber == typeof(TSubscriber) && got.Stream == $"{stream}").DistinctBy(got => got.Number)];

        IEnumerable<string> Missing(int stream) =>
            Enumerable.Range(1, _acknowledged[stream]).Except(FirstOf(stream).Select(got => got.Number)).Select(n => $"{stream}:{n}");
    }

    /// <summary>Waits until all events count as delivered, and so many are still stored.</summary>
    public async Task AwaitSettledAsync(int keptEvents) =>
        await Eventually.HoldsAsync(CountAsync, counts => counts == (0, keptEvents), OrderApplication.Timeout, "the queues are settled");

    public async ValueTask DisposeAsync()
    {
        await Cluster.DisposeAsync();
        Log.Dispose();
    }

    private static void ConfigureClient(IClientBuilder client) => client.AddLatticeStreams("events", o => o.QueueCount = QueuesOfClient);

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
                )
            );

        static void ConfigureStreams(ISiloPersistentStreamConfigurator streams) =>
            streams.ConfigureStreamPubSub(StreamPubSubType.ImplicitOnly);
    }
}
