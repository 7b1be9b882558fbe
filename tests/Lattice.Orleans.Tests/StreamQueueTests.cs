using Lattice.Client;
using Lattice.Client.Core.Applications;
using Lattice.Orleans.Connections;
using Lattice.Orleans.Streams;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Time.Testing;
using Orleans.Configuration;
using Orleans.Serialization.Configuration;
using Orleans.Streams;

namespace Lattice.Orleans.Tests;

/// <summary>The queue behind a stream provider, driven like by Orleans' pulling agent.</summary>
[Collection(LatticeCluster.Name)]
public sealed class StreamQueueTests(LatticeFixture lattice) : IDisposable
{
    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(30);
    private static readonly StreamId Stream = StreamId.Create("orders", "42");

    private readonly string _service = LatticeFixture.NewService();
    private readonly RecordedLog _log = new();
    private readonly List<IHost> _silos = [];

    public void Dispose()
    {
        _silos.ForEach(silo => silo.Dispose());
        _log.Dispose();
    }

    [Fact]
    public async Task An_event_that_a_silo_cannot_read_waits_for_one_that_can_and_blocks_no_others()
    {
        Provider publisher = Open();
        await publisher.Adapter.QueueMessageBatchAsync<object>(Stream, [1, new Consistency.Paid(1)], null, null);
        await PublishAsync(publisher, 2, 2);
        Owner former = new(Open(unknownType: "test.paid"));
        Assert.Equal([2], await former.ReadAsync());
        await former.DeliverAsync();
        Assert.Empty(await new Owner(Open(unknownType: "test.paid")).ReadAsync());

        Owner updated = new(Open());

        Assert.Equal([1], await updated.ReadAsync());
        await updated.DeliverAsync();
        Assert.Empty(await new Owner(Open()).ReadAsync());
    }

    [Fact]
    public async Task A_billion_delivered_events_after_a_restored_one_are_skipped_at_once()
    {
        Provider publisher = Open(options => options.MaxQueueLength = int.MaxValue);
        await PublishAsync(publisher, 1, 1);
        await lattice.Client.PutAsync($"{_service}/streams/{{orders/0}}/last", "999999998");
        await PublishAsync(publisher, 2, 3);
        Owner owner = new(Open());

        Assert.Equal([1], await owner.ReadAsync());
        Assert.Equal([2, 3], await owner.ReadAsync().WaitAsync(Timeout));
    }

    [Fact]
    public async Task The_next_owner_of_a_queue_begins_with_the_first_event_that_was_not_delivered()
    {
        Provider publisher = Open();
        await PublishAsync(publisher, 1, 5);
        Owner first = new(Open());
        Assert.Equal([1, 2, 3, 4, 5], await first.ReadAsync());
        await first.DeliverAsync();
        await PublishAsync(publisher, 6, 7);
        Assert.Equal([6, 7], await first.ReadAsync());

        Owner next = new(Open());

        Assert.Equal([6, 7], await next.ReadAsync());
        Assert.Equal(2, await CountStoredAsync());
        await next.DeliverAsync();
        Assert.Empty(await next.ReadAsync());
        Assert.Equal(0, await CountStoredAsync());
    }

    [Fact]
    public async Task The_next_owner_delivers_the_events_that_were_in_the_cache_at_a_shutdown()
    {
        Provider publisher = Open();
        await PublishAsync(publisher, 1, 2);
        Owner first = new(Open());
        await first.ReadAsync();
        await first.DeliverAsync();
        await PublishAsync(publisher, 3, 4);
        await first.ReadAsync();

        await first.Receiver.Shutdown(Timeout, CancellationToken.None);

        Assert.Equal([3, 4], await new Owner(Open()).ReadAsync());
    }

    [Fact]
    public async Task An_event_that_could_not_be_delivered_is_delivered_later()
    {
        Provider publisher = Open();
        await PublishAsync(publisher, 1, 3);
        Owner owner = new(Open(options => options.MaxDeliveryAttempts = 3));
        await owner.ReadAsync();
        await owner.DeliverAsync(failed: 2);

        Assert.Equal([2], await owner.ReadAsync());
        await owner.DeliverAsync(failed: 2);
        Assert.Equal([2], await new Owner(Open()).ReadAsync());
    }

    [Fact]
    public async Task An_event_that_fails_twice_is_a_dead_letter_until_it_is_redelivered()
    {
        await PublishAsync(Open(), 1, 3);
        Owner owner = new(Open());
        await owner.ReadAsync();
        await owner.DeliverAsync(failed: 2);
        owner = new(Open());
        Assert.Equal([2], await owner.ReadAsync());
        await owner.DeliverAsync(failed: 2);
        Assert.Empty(await owner.ReadAsync());

        Assert.Equal(1, await _silos[0].Services.RedeliverLatticeDeadLettersAsync("orders"));

        Assert.Equal([2], await owner.ReadAsync());
        Assert.Equal(0, await _silos[0].Services.RedeliverLatticeDeadLettersAsync("orders"));
    }

    [Fact]
    public async Task Dead_letters_do_not_expire_and_hold_publishers_back_at_their_limit()
    {
        Provider publisher = Open();
        await PublishAsync(publisher, 1, 2);
        await lattice.Client.PutAsync($"{_service}/streams/{{orders/0}}/dead/of-version-0.5.0", "", TimeSpan.FromDays(7));
        var time = new FakeTimeProvider(DateTimeOffset.UtcNow);
        Owner owner = new(Open(options => (options.MaxDeliveryAttempts, options.MaxDeadLetters) = (1, 2), time: time));
        await owner.ReadAsync();
        await owner.DeliverAsync(failed: 2);

        Exception? full = await Eventually.HoldsAsync(PollAndPublishAsync, failure => failure is not null, Timeout, "the queue is full");

        Assert.Contains("MaxDeadLetters of 2", Assert.IsType<LatticeOverloadedException>(full).Message, StringComparison.Ordinal);
        var letters = new DeadLetters(lattice.Client, new StreamQueue(_service, "orders", 0));
        Assert.Equal([null, null], await letters.ListAsync(CancellationToken.None).Select(found => found.Record.ExpiresAt).ToListAsync());
        Assert.Equal(2, await letters.DiscardAsync(CancellationToken.None));
        await Eventually.HoldsAsync(PollAndPublishAsync, failure => failure is null, Timeout, "the queue takes events again");

        async Task<Exception?> PollAndPublishAsync()
        {
            // The longest pause between two counts.
            time.Advance(TimeSpan.FromMinutes(1));
            await owner.ReadAsync();
            return await Record.ExceptionAsync(() => PublishAsync(publisher, 3));
        }
    }

    [Fact]
    [Full(Part.Applications)]
    public async Task A_later_set_gets_an_event_in_its_place_although_the_first_set_has_failed_to_deliver_it()
    {
        (Owner blue, Owner green) = await OpenTwoSetsAsync();
        await PublishAsync(Open(), 1, 3);
        await blue.ReadSomeAsync();
        Assert.Empty(await green.ReadAsync());

        await blue.DeliverAsync(failed: 2);

        Assert.Equal([1, 2, 3], await green.ReadSomeAsync());
        Assert.Equal(blue.Tokens, green.Tokens);
        await green.DeliverAsync();
        Assert.Equal([2], await blue.ReadSomeAsync());
        Assert.Equal(1, await CountStoredAsync());
    }

    [Fact]
    [Full(Part.Applications)]
    public async Task An_event_that_fails_in_a_later_set_is_a_dead_letter_at_once()
    {
        (Owner blue, Owner green) = await OpenTwoSetsAsync();
        await PublishAsync(Open(), 1, 3);
        await blue.ReadSomeAsync();
        await blue.DeliverAsync();
        await green.ReadSomeAsync();

        await green.DeliverAsync(failed: 2);

        Assert.Equal((0, 1), (await CountStoredAsync(), await CountDeadLettersAsync()));
    }

    [Theory]
    [InlineData("blue", 1)]
    [InlineData("green", 0)]
    [Full(Part.Applications)]
    public async Task An_event_that_one_set_cannot_read_reaches_the_other_and_waits_only_if_a_class_lacks_it(string unable, int deadLetters)
    {
        (Owner blue, Owner green) = await OpenTwoSetsAsync(unable);
        await Open().Adapter.QueueMessageBatchAsync<object>(Stream, [1, new Consistency.Paid(1)], null, null);
        await PublishAsync(Open(), 2);

        List<int> inBlue = await blue.ReadSomeAsync();
        await blue.DeliverAsync();
        List<int> inGreen = await green.ReadSomeAsync();
        await green.DeliverAsync();

        Assert.Equal([1, 2], unable == "blue" ? inGreen : inBlue);
        Assert.Equal((0, deadLetters), (await CountStoredAsync(), await CountDeadLettersAsync()));
    }

    [Fact]
    public void The_stream_of_an_event_is_known_without_its_types()
    {
        var publisher = (LatticeStreamAdapter)Open().Adapter;
        var reader = (LatticeStreamAdapter)Open(unknownType: "test.paid").Adapter;

        Assert.Equal(Stream, StreamEvents.StreamOf(publisher.Encode(Stream, [new Consistency.Paid(1)], null).Value, reader.Sessions));
    }

    [Fact]
    public async Task Owners_that_overlap_give_an_event_the_same_token()
    {
        Provider publisher = Open();
        Owner[] owners = [new(Open()), new(Open())];
        for (int i = 1; i <= 3; i++)
        {
            await PublishAsync(publisher, i);
            foreach (Owner owner in owners)
            {
                Assert.Equal([i], await owner.ReadSomeAsync());
            }
        }

        Assert.All(owners, owner => Assert.Equal([1, 2, 3], owner.Tokens));
    }

    [Theory]
    [InlineData(true, 5)]
    [InlineData(false, 30)]
    [Full(Part.Restore)]
    [Promise]
    public async Task Events_that_are_published_after_a_restore_are_delivered_with_new_tokens(bool wereDelivered, int later)
    {
        await using var restored = new LatticeFixture();
        await restored.InitializeAsync();
        Provider publisher = Open(cluster: restored);
        Owner owner = new(Open(cluster: restored));
        await PublishAsync(publisher, 1, 5);
        await owner.ReadSomeAsync();
        await owner.DeliverAsync();
        byte[] backup = await restored.Nodes.BackUpAsync();
        await PublishAsync(publisher, 6, 25);
        Assert.Equal(20, (await owner.ReadSomeAsync()).Count);
        await (wereDelivered ? owner.DeliverAsync() : Task.CompletedTask);

        await restored.Nodes.RestoreAsync(backup);
        await PublishAsync(publisher, 101, 100 + later);
        await (wereDelivered ? Task.CompletedTask : owner.DeliverAsync());

        Assert.Equal(Enumerable.Range(101, later), await owner.ReadSomeAsync());
        Assert.Equal(owner.Tokens.Distinct().Order(), owner.Tokens);
        Owner next = new(Open(cluster: restored));
        await next.ReadSomeAsync();
        Assert.Equal(owner.Tokens[^later..], next.Tokens);
    }

    [Fact]
    public async Task Concurrent_publishers_keep_their_order()
    {
        const int Publishers = 4;
        const int Events = 200;
        Provider[] publishers = [.. Enumerable.Range(0, Publishers).Select(_ => Open())];

        await Task.WhenAll(
            publishers.Select(
                (publisher, i) => Task.WhenAll(Enumerable.Range(0, Events).Select(n => PublishAsync(publisher, (i * Events) + n)))
            )
        );

        Owner owner = new(Open());
        List<int> read = [];
        while (read.Count < Publishers * Events)
        {
            read.AddRange(await owner.ReadAsync());
            await owner.DeliverAsync();
        }

        Assert.Equal(Publishers * Events, read.Distinct().Count());
        for (int i = 0; i < Publishers; i++)
        {
            Assert.Equal(Enumerable.Range(i * Events, Events), read.Where(n => n / Events == i));
        }
    }

    [Fact]
    public async Task A_full_queue_rejects_events_until_some_are_delivered()
    {
        Provider publisher = Open(options => options.MaxQueueLength = 3);
        await PublishAsync(publisher, 1, 3);

        LatticeOverloadedException full = await Assert.ThrowsAsync<LatticeOverloadedException>(() => PublishAsync(publisher, 4));
        Assert.Contains("MaxQueueLength", full.Message, StringComparison.Ordinal);

        Owner owner = new(Open());
        await owner.ReadAsync();
        await owner.DeliverAsync();
        await PublishAsync(publisher, 4);
        Assert.Equal([4], await owner.ReadAsync());
    }

    [Fact]
    public async Task An_event_that_is_too_large_is_rejected_alone()
    {
        Provider publisher = Open();
        Task small = PublishAsync(publisher, 1);
        Task large = publisher.Adapter.QueueMessageBatchAsync(Stream, [new string('x', 2 << 20)], token: null, requestContext: null);
        Task next = PublishAsync(publisher, 2);

        await Assert.ThrowsAsync<LatticeRequestException>(() => large);
        await Task.WhenAll(small, next);

        Assert.Equal([1, 2], await new Owner(Open()).ReadAsync());
    }

    [Fact]
    public async Task Events_expire_and_later_ones_are_delivered()
    {
        await PublishAsync(Open(options => options.Retention = TimeSpan.FromMilliseconds(1)), 1, 3);
        await Eventually.HoldsAsync(CountStoredAsync, count => count == 0, Timeout, "the events expire");
        await PublishAsync(Open(), 4);

        Assert.Equal([4], await new Owner(Open()).ReadAsync());
        Assert.Single(_log.Entries, entry => entry.Contains("lacks event 1,", StringComparison.Ordinal));
    }

    [Fact]
    [Full(Part.Applications)]
    public async Task Undelivered_events_do_not_expire_by_default()
    {
        await PublishAsync(Open(), 1);

        Assert.Equal([null], await ReadExpiriesAsync(events: 1));
    }

    [Fact]
    [Full(Part.Applications)]
    public async Task The_default_expiry_of_former_versions_is_removed_every_hour_and_another_one_stays()
    {
        var time = new FakeTimeProvider(DateTimeOffset.UtcNow);
        Provider former = Open(options => options.Retention = TimeSpan.FromDays(7));
        await PublishAsync(Open(options => options.Retention = TimeSpan.FromDays(3)), 1);
        await PublishAsync(former, 2);
        Owner owner = new(Open(time: time));
        await owner.ReadAsync();
        await Eventually.HoldsAsync(() => ReadExpiriesAsync(events: 2), all => all[1] is null, Timeout, "the expiry is removed");
        await PublishAsync(former, 3);

        DateTimeOffset?[] expiries = await Eventually.HoldsAsync(PassAnHourAsync, all => all[2] is null, Timeout, "the next one too");

        Assert.NotNull(expiries[0]);

        async Task<DateTimeOffset?[]> PassAnHourAsync()
        {
            time.Advance(TimeSpan.FromHours(1));
            await owner.ReadAsync();
            return await ReadExpiriesAsync(events: 3);
        }
    }

    private static async Task PublishAsync(Provider publisher, int first, int last)
    {
        for (int i = first; i <= last; i++)
        {
            await PublishAsync(publisher, i);
        }
    }

    private static Task PublishAsync(Provider publisher, int number) =>
        publisher.Adapter.QueueMessageBatchAsync(Stream, [number], token: null, requestContext: null);

    /// <summary>Opens the queue in the first and in the second of two sets of silos.</summary>
    /// <param name="unable">The set that lacks a type of events.</param>
    private async Task<(Owner Blue, Owner Green)> OpenTwoSetsAsync(string unable = "")
    {
        StreamLayout shared = StreamLayout.Of(new QueuePlan(1, false)) with { Sets = new SiloSets(["blue", "green"], Version: 1) };
        await new LayoutRecords(lattice.Client, _service).UpdateAsync(layout => layout.With("orders", shared), CancellationToken.None);
        return (OpenIn("blue"), OpenIn("green"));

        Owner OpenIn(string set) => new(Open(unknownType: set == unable ? "test.paid" : "", set: set));
    }

    private ValueTask<int> CountDeadLettersAsync() =>
        new DeadLetters(lattice.Client, new StreamQueue(_service, "orders", 0)).ListAsync(CancellationToken.None).CountAsync();

    private Task<DateTimeOffset?[]> ReadExpiriesAsync(int events)
    {
        var queue = new StreamQueue(_service, "orders", 0);
        return Task.WhenAll(Enumerable.Range(1, events).Select(async n => (await lattice.Client.GetAsync(queue.KeyOf(n)))!.ExpiresAt));
    }

    private async Task<int> CountStoredAsync()
    {
        int count = 0;
        await foreach (var found in lattice.Client.ScanPrefixAsync($"{_service}/streams/"))
        {
            count += System.Text.Encoding.UTF8.GetString(found.Key.Span).Contains("/events/", StringComparison.Ordinal) ? 1 : 0;
        }

        return count;
    }

    /// <summary>Opens the stream provider like another process.</summary>
    private Provider Open(
        Action<LatticeStreamOptions>? configure = null,
        LatticeFixture? cluster = null,
        string unknownType = "",
        TimeProvider? time = null,
        string set = "blue"
    )
    {
        IHost silo = (cluster ?? lattice).BuildSilo(
            silo =>
                silo.AddLatticeStreams(
                        "orders",
                        options =>
                        {
                            options.QueueCount = 1;
                            configure?.Invoke(options);
                        },
                        streams => streams.ConfigureStreamPubSub(StreamPubSubType.ImplicitOnly)
                    )
                    .Configure<ClusterOptions>(o => o.ClusterId = set)
                    .ConfigureLogging(logging => logging.AddProvider(_log).SetMinimumLevel(LogLevel.Warning))
                    .Services.AddSingleton(new ProviderClock(time ?? TimeProvider.System))
                    .PostConfigure<TypeManifestOptions>(types => types.WellKnownTypeAliases.Remove(unknownType)),
            _service
        );
        _silos.Add(silo);
        IQueueAdapterFactory factory = silo.Services.GetRequiredKeyedService<IQueueAdapterFactory>("orders");
        return new Provider(factory, factory.CreateAdapter(CancellationToken.None).GetAwaiter().GetResult());
    }

    private sealed record Provider(IQueueAdapterFactory Factory, IQueueAdapter Adapter);

    /// <summary>The silo that owns the queue.</summary>
    private sealed class Owner
    {
        private readonly IQueueCache _cache;
        private readonly List<IBatchContainer> _read = [];

        public Owner(Provider provider)
        {
            QueueId queue = provider.Factory.GetStreamQueueMapper().GetAllQueues().Single();
            _cache = provider.Factory.GetQueueAdapterCache().CreateQueueCache(queue);
            Receiver = provider.Adapter.CreateReceiver(queue);
        }

        public IQueueAdapterReceiver Receiver { get; }

        public List<long> Tokens { get; } = [];

        public Task<List<int>> ReadSomeAsync() => Eventually.HoldsAsync(ReadAsync, read => read.Count > 0, Timeout, "events are read");

        /// <summary>Reads events into the cache.</summary>
        public async Task<List<int>> ReadAsync()
        {
            IList<IBatchContainer> read = await Receiver.GetQueueMessagesAsync(_cache.GetMaxAddCount(), CancellationToken.None);
            _cache.AddToCache(read);
            _read.AddRange(read);
            Tokens.AddRange(read.Select(events => events.SequenceToken.SequenceNumber));
            return [.. read.SelectMany(events => events.GetEvents<int>()).Select(item => item.Item1)];
        }

        /// <summary>Delivers the events in the cache.</summary>
        /// <param name="failed">An event that cannot be delivered.</param>
        public async Task DeliverAsync(int? failed = null)
        {
            foreach (IBatchContainer events in _read.Where(events => events.GetEvents<int>().First().Item1 == failed))
            {
                using IQueueCacheCursor cursor = _cache.TryGetCacheCursor(Stream, events.SequenceToken).Cursor!;
                Assert.Equal(QueueCacheCursorMoveResultKind.Success, cursor.MoveNextWithResult().Kind);
                cursor.RecordDeliveryFailure();
            }

            _read.Clear();
            Assert.True(_cache.TryPurgeFromCache(out IList<IBatchContainer>? delivered));
            await Receiver.MessagesDeliveredAsync(delivered, CancellationToken.None);
        }
    }
}
