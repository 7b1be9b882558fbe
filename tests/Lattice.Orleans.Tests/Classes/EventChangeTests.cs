using System.Collections.Immutable;
using System.Reflection;
using Lattice.Client.Core.Applications;
using Lattice.Grains.Requests;
using Lattice.Orleans.Classes;
using Lattice.Orleans.Streams;
using Lattice.Orleans.Tests.Serializers;
using Microsoft.Extensions.DependencyInjection;
using Orleans.Concurrency;
using Orleans.Serialization.Invocation;
using Orleans.Streams;
using V1 = Lattice.Orleans.Tests.Classes.Version1;
using V2 = Lattice.Orleans.Tests.Classes.Version2;

namespace Lattice.Orleans.Tests.Classes;

/// <summary>No version reads an event of a stream with the values in other members.</summary>
public sealed class EventChangeTests : IDisposable
{
    private static readonly StreamId Stream = StreamId.Create("orders", "42");

    private readonly VersionedStorage _cluster = new();

    public static TheoryData<string, string> Changes =>
        new()
        {
            { "a parameter in the middle", "the [Id] or position of Customer has changed" },
            { "within collections and objects", "the [Id] or position of Customer has changed" },
            { "within a collection expression", "the [Id] or position of Customer has changed" },
            { "within a type of Orleans", "the [Id] or position of Customer has changed" },
            { "a record", "or it has become a record" },
            { "the type of an enum", "Restore that underlying type" },
            { "other parameters", """Version2.Contact>(c => c.Renamed("Fax", to: "Iban").Renamed("IsTrial", to: "IsAdmin"));""" },
            { "a base class", "position of Order has changed, or the base class" },
            { "another type", "The member Amount of Lattice.Orleans.Tests.Classes.Version2.Price was published as System.Int32" },
            { "a member in the middle of an enum", "the number of Paid has changed" },
            { "a renamed class in a member", "Version2.Home was published as" },
        };

    public void Dispose() => _cluster.Dispose();

    [Theory]
    [MemberData(nameof(Changes))]
    public async Task A_silo_does_not_start_if_it_would_misread_a_published_class(string change, string message)
    {
        object published = change switch
        {
            "a parameter in the middle" => new V1.Placed("7", "Ada"),
            "within collections and objects" => new Box<object>
            {
                Value = (default(ImmutableArray<V1.Item>), new Dictionary<int, object[]> { [1] = [new V1.Placed()] }),
            },
            "within a collection expression" => new Box<IReadOnlyList<V1.Placed>> { Value = [new V1.Placed()] },
            "within a type of Orleans" => new Immutable<object>(new V1.Placed()),
            "a record" => new V1.Label(),
            "the type of an enum" => V1.Width.Wide,
            "other parameters" => new V1.Contact(),
            "a base class" => new V1.Refund(),
            "another type" => new V1.Price(),
            "a member in the middle of an enum" => new V1.Shipment(),
            _ => new V1.Home(),
        };
        await PublishAsync(Build(1), published);

        SerializerSilo second = Build(2, silo => silo.ConfigureLatticeClass<V2.Contact>(c => c.Replaced("Fax", by: "Iban")));

        Exception refused = await Assert.ThrowsAsync<OrleansConfigurationException>(() => StreamsOf(second).Classes.RefreshAsync(default));
        Assert.Contains(message, refused.Message, StringComparison.Ordinal);
        Assert.Contains(message, $"{await second.Services.CheckLatticeStatesAsync()}", StringComparison.Ordinal);
    }

    [Fact]
    public async Task Added_widened_and_renamed_members_keep_their_values_in_both_directions()
    {
        SerializerSilo first = Build(1);
        await PublishAsync(first, new V1.Counted(-3, 4, 1.5f), new V1.Contact("Ada", "555-0100"));
        SerializerSilo second = Build(2, silo =>
            silo.ConfigureLatticeClass<V2.Contact>(c => c.Renamed("Fax", to: "Iban").Renamed("IsTrial", to: "IsAdmin"))
        );

        await StreamsOf(second).Classes.RefreshAsync(default);
        await PublishAsync(second, new V2.Counted(5, 6, 2.5, "new"));

        Assert.Equal(
            [new V2.Counted(-3, 4, 1.5), new V2.Contact("Ada", "555-0100"), new V2.Counted(5, 6, 2.5, "new")],
            await ReadAsync(second)
        );
        Assert.Equal(new V1.Counted(5, 6, 2.5f), (await ReadAsync(Build(1)))[^1]);
    }

    [Fact]
    public async Task An_event_with_a_value_that_an_earlier_version_cannot_hold_waits_for_the_later_one()
    {
        V2.Counted[] events = [new(long.MaxValue, Limit: 1), new(1, Limit: null)];
        await Task.WhenAll(events.Select(item => PublishAsync(Build(2), item)));

        Assert.Empty(await ReadAsync(Build(1)));

        Assert.Equivalent(events, await ReadAsync(Build(2)), strict: true);
    }

    [Fact]
    public async Task A_running_silo_neither_publishes_nor_delivers_a_class_that_another_version_has_brought_first()
    {
        await StreamsOf(Build(1)).Classes.RefreshAsync(default);
        SerializerSilo second = Build(2);
        await PublishAsync(second, new V2.Item(1));
        await PublishAsync(Build(1), new V1.Placed("7", "Ada"));

        Task refused = PublishAsync(second, new V2.Placed("8", "FREE", "Bob"));
        await PublishAsync(second, new V2.Item(2));

        Exception reason = await Assert.ThrowsAnyAsync<InvalidOperationException>(() => refused);
        Assert.Contains("position of Customer", reason.Message, StringComparison.Ordinal);
        Assert.Equal([new V2.Item(1), new V2.Item(2)], await ReadAsync(second));
        Assert.Empty((await ReadAsync(second)).OfType<V2.Placed>());
        Assert.Contains(new V1.Placed("7", "Ada"), await ReadAsync(Build(1)));
    }

    [Fact]
    public async Task A_subscriber_gets_no_event_that_its_silo_would_misread()
    {
        await StreamsOf(Build(1)).Classes.RefreshAsync(default);
        SerializerSilo second = Build(2);
        await StreamsOf(second).Classes.RefreshAsync(default);
        await PublishAsync(Build(1), new V1.Placed("7", "Ada"));
        await StreamsOf(second).Classes.RefreshAsync(default);
        SubscriberCheck check = second.Services.GetServices<IIncomingGrainCallFilter>().OfType<SubscriberCheck>().Single();

        await Assert.ThrowsAsync<InvalidOperationException>(() => check.Invoke(Delivery.Of(new V2.Placed("7", "Ada"))));
        await check.Invoke(Delivery.Of(new V2.Item(1)));
    }

    [Fact]
    public async Task A_reader_adds_the_classes_of_a_publisher_that_has_not()
    {
        await PublishAsync(Build(1), new V1.Placed("7", "Ada"));
        await _cluster.Lattice.DeleteAsync(ClassLayout.KeyOf("default"));

        Assert.Single(await ReadAsync(Build(1)));

        await Assert.ThrowsAsync<OrleansConfigurationException>(() => StreamsOf(Build(2)).Classes.RefreshAsync(default));
    }

    [Fact]
    public async Task An_event_of_a_publisher_without_a_layout_waits_for_a_version_with_as_many_parameters()
    {
        SerializerSilo first = Build(1);
        await PublishAsync(first, 0);
        ScannedRecord[] records = await _cluster.Lattice.ScanPrefixAsync("default/").ToArrayAsync();
        ScannedRecord published = records.Single(found => EventTime.Of(found.Record.Value.Span) is not null);
        var former = new StreamEvents { StreamId = Stream, Events = [new V1.Placed("7", "Ada"), new V1.Item(1)] };
        await _cluster.Lattice.PutAsync(published.Key, former.Encode(StreamsOf(first).Serializer, _cluster.Time.GetUtcNow()));

        Assert.Empty(await ReadAsync(Build(2)));

        Assert.Equal(former.Events, await ReadAsync(Build(1)));
    }

    [Fact]
    public async Task Events_keep_the_order_of_their_calls_while_a_class_is_added()
    {
        SerializerSilo silo = Build(1);
        object[] events = [new V1.Placed("1"), 2, new V1.Item(3), 4, new V1.Placed("5")];

        await Task.WhenAll(events.Select(item => PublishAsync(silo, item)));

        Assert.Equal(events, await ReadAsync(silo));
    }

    private static LatticeStreamAdapter StreamsOf(SerializerSilo silo) =>
        (LatticeStreamAdapter)silo.Services.GetRequiredKeyedService<IQueueAdapterFactory>("orders");

    private static Task PublishAsync(SerializerSilo silo, params object[] events) =>
        StreamsOf(silo).QueueMessageBatchAsync(Stream, events, token: null, requestContext: null);

    /// <summary>Reads the queue as a new owner, which has settled the events that it cannot read when this returns.</summary>
    private static async Task<List<object>> ReadAsync(SerializerSilo silo)
    {
        LatticeStreamAdapter streams = StreamsOf(silo);
        QueueId queue = streams.Mapper.GetAllQueues().Single();
        IQueueCache cache = streams.CreateQueueCache(queue);
        IQueueAdapterReceiver reader = streams.CreateReceiver(queue);
        List<IBatchContainer> read = [];
        while (await reader.GetQueueMessagesAsync(100, CancellationToken.None) is [_, ..] next)
        {
            cache.AddToCache(next);
            read.AddRange(next);
        }

        return [.. read.SelectMany(events => events.GetEvents<object>()).Select(item => item.Item1)];
    }

    private SerializerSilo Build(int version, Action<ISiloBuilder>? configure = null) =>
        _cluster.Build(silo =>
        {
            silo.WithVersion(version)
                .AddLatticeStreams(
                    "orders",
                    o => o.QueueCount = 1,
                    streams => streams.ConfigureStreamPubSub(StreamPubSubType.ImplicitOnly)
                );
            configure?.Invoke(silo);
        });

    /// <summary>The call with which another silo delivers an event.</summary>
#pragma warning disable CA1852 // The proxy derives from it.
    private class Delivery : DispatchProxy
#pragma warning restore CA1852
    {
        private object?[] _arguments = [];

        public static IIncomingGrainCallContext Of(object item) =>
            With<IIncomingGrainCallContext>([null, new QualifiedStreamId("orders", Stream), new StreamEvents { Events = [item] }]);

        protected override object? Invoke(MethodInfo? targetMethod, object?[]? args) =>
            targetMethod!.Name switch
            {
                "get_MethodName" => DeliveryFilter.Method,
                "get_Request" => With<IInvokable>(_arguments),
                nameof(IInvokable.GetArgumentCount) => _arguments.Length,
                nameof(IInvokable.GetArgument) => _arguments[(int)args![0]!],
                _ => Task.CompletedTask,
            };

        private static T With<T>(object?[] arguments)
        {
            T proxy = Create<T, Delivery>();
            ((Delivery)(object)proxy!)._arguments = arguments;
            return proxy;
        }
    }
}
