using System.Collections;
using System.Reflection;
using System.Text.Json;
using Lattice.Orleans.Transactions;
using Microsoft.Extensions.DependencyInjection;
using Orleans.Serialization;
using Orleans.Storage;
using Orleans.Streams;
using Orleans.Transactions;
using Orleans.Transactions.Abstractions;

namespace Lattice.Orleans.Tests.Serializers;

/// <summary>Subscriptions and records of transactions stay whole with any serializer.</summary>
public sealed class OrleansDataTests
{
    private const string SystemTextJson = "System.Text.Json";
    private const string CamelCase = "camel case";
    private const string OnlyCarts = "only carts";

    public static TheoryData<string> Serializers => ["default", "binary", SystemTextJson, CamelCase, OnlyCarts];

    [Theory]
    [MemberData(nameof(Serializers))]
    public void A_prepared_state_keeps_the_grain_that_decides_its_transaction(string name)
    {
        using SerializerSilo silo = Create(name);
        PendingTransactionState<Cart> written = Prepared(silo);

        BinaryData stored = silo.CreateSerializer().WriteChecked(written, SerializerSilo.Grain).Bytes;

        PendingTransactionState<Cart> read = silo.CreateSerializer().Deserialize<PendingTransactionState<Cart>>(stored);
        Assert.Equal(written.TransactionManager, read.TransactionManager);
        Assert.Equal("milk", read.State.Item);
    }

    [Theory]
    [MemberData(nameof(Serializers))]
    public void A_header_keeps_the_participants_of_a_committed_transaction(string name)
    {
        using SerializerSilo silo = Create(name);
        var written = new TransactionHeader { Committed = 3, States = [3] };
        written.Metadata.CommitRecords[Guid.NewGuid()] = new CommitRecord { WriteParticipants = [Manager(silo)] };

        BinaryData stored = silo.CreateSerializer().WriteChecked(written, SerializerSilo.Grain).Bytes;

        TransactionHeader read = silo.CreateSerializer().Deserialize<TransactionHeader>(stored);
        Assert.Equal([Manager(silo)], read.Metadata.CommitRecords.Single().Value.WriteParticipants);
    }

    [Theory]
    [MemberData(nameof(Serializers))]
    public void A_transactional_state_in_a_grain_storage_keeps_its_transactions(string name)
    {
        using SerializerSilo silo = Create(name);
        var written = new TransactionalStateRecord<Cart> { CommittedSequenceId = 2, PendingStates = [Prepared(silo)] };
        written.CommittedState.Item = "tea";

        BinaryData stored = silo.CreateSerializer().WriteChecked(written, SerializerSilo.Grain).Bytes;

        TransactionalStateRecord<Cart> read = silo.CreateSerializer().Deserialize<TransactionalStateRecord<Cart>>(stored);
        Assert.Equal((Manager(silo), "tea"), (read.PendingStates.Single().TransactionManager, read.CommittedState.Item));
    }

    [Theory]
    [MemberData(nameof(Serializers))]
    public void A_stream_keeps_its_subscribers_and_publishers(string name)
    {
        using SerializerSilo silo = Create(name);

        AssertSubscriptionsComeBack(writer: silo.CreateSerializer(), reader: silo.CreateSerializer());
    }

    [Theory]
    [InlineData(SystemTextJson)]
    [InlineData(CamelCase)]
    public void Subscriptions_that_version_0_5_0_could_not_read_again_are_recovered(string name)
    {
        using SerializerSilo silo = Create(name);

        AssertSubscriptionsComeBack(writer: silo.Configured, reader: silo.CreateSerializer());
    }

    [Fact]
    public void The_state_within_a_prepared_transaction_passes_through_the_chosen_serializer()
    {
        using SerializerSilo silo = Create(OnlyCarts);

        BinaryData stored = silo.CreateSerializer().WriteChecked(Prepared(silo), SerializerSilo.Grain).Bytes;

        Assert.DoesNotContain("milk", stored.ToString(), StringComparison.Ordinal);
    }

    private static void AssertSubscriptionsComeBack(IGrainStorageSerializer writer, IGrainStorageSerializer reader)
    {
        Type type = typeof(IStreamProvider).Assembly.GetType("Orleans.Streams.PubSubGrainState", throwOnError: true)!;
        object written = Activator.CreateInstance(type, nonPublic: true)!;
        var stream = new QualifiedStreamId("events", StreamId.Create("news", "all"));
        Add(written, "Consumers", GuidId.GetNewGuidId(), stream, SerializerSilo.Grain);
        Add(written, "Producers", stream, GrainId.Create("sys.svc.stream.agent", "127.0.0.1:11111@1+events_1"));

        object read = typeof(OrleansDataTests)
            .GetMethod(nameof(Copy), BindingFlags.Static | BindingFlags.NonPublic)!
            .MakeGenericMethod(type)
            .Invoke(null, [writer, reader, written])!;

        Assert.Equal(Texts(written, "Consumers"), Texts(read, "Consumers"));
        Assert.Equal(Texts(written, "Producers"), Texts(read, "Producers"));

        static IEnumerable<string> Texts(object state, string set) =>
            ((IEnumerable)state.GetType().GetProperty(set)!.GetValue(state)!).Cast<object>().Select(item => $"{item}");
    }

    private static T? Copy<T>(IGrainStorageSerializer writer, IGrainStorageSerializer reader, T data) =>
        reader.Deserialize<T>(writer.Serialize(data));

    private static void Add(object state, string set, params object[] arguments)
    {
        object items = state.GetType().GetProperty(set)!.GetValue(state)!;
        items.GetType().GetMethod("Add")!.Invoke(items, [Activator.CreateInstance(items.GetType().GenericTypeArguments[0], arguments)]);
    }

    private static ParticipantId Manager(SerializerSilo silo)
    {
        ICartGrain grain = silo.Services.GetRequiredService<IGrainFactory>().GetGrain<ICartGrain>("a");
        return new ParticipantId("cart", (GrainReference)grain, ParticipantId.Role.Manager);
    }

    private static PendingTransactionState<Cart> Prepared(SerializerSilo silo) =>
        new()
        {
            SequenceId = 3,
            TransactionManager = Manager(silo),
            State = new Cart { Item = "milk" },
        };

    private static SerializerSilo Create(string name) =>
        new(silo =>
        {
            if (name is SystemTextJson or CamelCase)
            {
                JsonNamingPolicy? names = name == CamelCase ? JsonNamingPolicy.CamelCase : null;
                silo.UseSystemTextJsonGrainStorageSerializer()
                    .Configure<SystemTextJsonGrainStorageSerializerOptions>(o => o.JsonSerializerOptions.PropertyNamingPolicy = names);
            }
            else if (name == OnlyCarts)
            {
                silo.Services.AddSingleton<IGrainStorageSerializer, CartSerializer>();
            }
            else if (name == "binary")
            {
                silo.Services.AddSingleton<IGrainStorageSerializer, OrleansGrainStorageSerializer>();
            }
        });

    /// <summary>Like a serializer that needs its own attributes, it knows only the application's class.</summary>
    private sealed class CartSerializer : IGrainStorageSerializer
    {
        public BinaryData Serialize<T>(T? input) => new(input is Cart cart ? cart.Item : throw new NotSupportedException());

        public T Deserialize<T>(BinaryData input) => (T)(object)new Cart { Item = input.ToString() };
    }
}
