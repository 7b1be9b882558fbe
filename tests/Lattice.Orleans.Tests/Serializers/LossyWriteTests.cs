using System.Diagnostics.Metrics;
using Lattice.Client;
using Microsoft.Extensions.DependencyInjection;
using Newtonsoft.Json;
using Orleans.Serialization;

namespace Lattice.Orleans.Tests.Serializers;

/// <summary>A state that the application's serializer would change.</summary>
public sealed class LossyWriteTests
{
    private const string Key = "default/state/customer/cart/42";

    [Fact]
    public async Task Without_a_chosen_serializer_the_storage_gives_the_state_back()
    {
        using var silo = new SerializerSilo();
        var read = new GrainState<Customer>();

        await WriteAsync(silo, Customer.Paying());

        await silo.Storage.ReadStateAsync("customer", SerializerSilo.Grain, read);
        Assert.Equal("False 100 paid", $"{read.State}");
    }

    [Fact]
    public async Task The_write_fails_and_names_the_member_each_time()
    {
        using var silo = new SerializerSilo(silo => silo.UseSystemTextJsonGrainStorageSerializer());

        for (int i = 0; i < 200; i++)
        {
            Exception rejected = await Assert.ThrowsAsync<InvalidOperationException>(() => WriteAsync(silo, Customer.Paying()));
            Assert.Contains("does not give Customer.Balance of the grain cart/42 back", rejected.Message, StringComparison.Ordinal);
        }

        Assert.Null(await silo.Lattice.GetAsync(Key));
    }

    [Fact]
    public async Task The_option_stores_it_with_one_error_and_counts_each_write()
    {
        using var silo = new SerializerSilo(silo =>
            silo.UseSystemTextJsonGrainStorageSerializer().AddLatticeGrainStorageAsDefault(o => o.AllowLossyWrites = true)
        );
        var state = new GrainState<Box<Customer>>(new Box<Customer> { Value = Customer.Paying() });
        long counted = 0;
        using var listener = new MeterListener { InstrumentPublished = ListenToLossyWrites };
        listener.SetMeasurementEventCallback<long>(
            (_, count, tags, _) =>
                counted += tags is [{ Value: string type }, { Value: "stored" }] && type == typeof(Box<Customer>).ToString() ? count : 0
        );
        listener.Start();

        await silo.Storage.WriteStateAsync("customer", SerializerSilo.Grain, state);
        await silo.Storage.WriteStateAsync("customer", SerializerSilo.Grain, state);

        Assert.NotNull(await silo.Lattice.GetAsync(Key));
        Assert.Single(silo.Log.Entries, entry => entry.Contains("Box.Value.Balance", StringComparison.Ordinal));
        Assert.Equal(2, counted);
    }

    [Fact]
    public async Task A_public_member_without_an_id_fails_the_write_too()
    {
        using var silo = new SerializerSilo(silo => silo.UseSystemTextJsonGrainStorageSerializer());

        Exception rejected = await Assert.ThrowsAsync<InvalidOperationException>(() => WriteAsync(silo, new Session()));

        Assert.Contains("Session.Token", rejected.Message, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_private_field_without_an_id_fails_the_first_write_that_would_lose_its_value()
    {
        using var silo = new SerializerSilo();
        var state = new GrainState<Basket>(new Basket { Prices = [1, 2] });
        for (int i = 0; i < 200; i++)
        {
            state.State!.Note("marked as not stored");
            await silo.Storage.WriteStateAsync("basket", SerializerSilo.Grain, state);
        }

        state.State!.Pay(350);
        Exception rejected = await Assert.ThrowsAsync<InvalidOperationException>(() =>
            silo.Storage.WriteStateAsync("basket", SerializerSilo.Grain, state)
        );

        Assert.Contains("does not give Basket._paid of the grain cart/42 back", rejected.Message, StringComparison.Ordinal);
        Assert.Contains("give it an [Id]", rejected.Message, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Other_settings_of_Orleans_JSON_serializer_count_as_a_chosen_serializer()
    {
        using var silo = new SerializerSilo(silo =>
            silo.Configure<OrleansJsonSerializerOptions>(o => o.JsonSerializerSettings.TypeNameHandling = TypeNameHandling.None)
        );

        await Assert.ThrowsAsync<InvalidOperationException>(() => WriteAsync(silo, Customer.Paying()));
    }

    [Fact]
    public void States_stay_readable_when_the_application_chooses_a_serializer()
    {
        using var silo = new SerializerSilo();
        BinaryData stored = silo.CreateSerializer().Serialize(Customer.Paying());

        Assert.Equal("False 100 paid", $"{silo.CreateSerializer(silo.Binary).Deserialize<Customer>(stored)}");
    }

    private static void ListenToLossyWrites(Instrument instrument, MeterListener listener)
    {
        if (instrument is { Meter.Name: ClientTelemetry.Name, Name: "lattice.orleans.lossy_writes" })
        {
            listener.EnableMeasurementEvents(instrument);
        }
    }

    private static Task WriteAsync<T>(SerializerSilo silo, T state) =>
        silo.Storage.WriteStateAsync("customer", SerializerSilo.Grain, new GrainState<T>(state));

    /// <summary>Only <c>_paid</c> is lost. The other fields are a cache, a lock, a handler, and one with a mark.</summary>
    [GenerateSerializer, Alias("test.lossy-basket")]
    [System.Diagnostics.CodeAnalysis.SuppressMessage("Usage", "ORLEANS0004", Justification = "The test needs a member without an id.")]
    internal sealed class Basket
    {
        private readonly Lock _gate = new();
        private int? _total;
        private long _paid;

        [NonSerialized]
        private string? _note;

        public event Action? Paid;

        [Id(0)]
        public List<int> Prices { get; set; } = [];

        public int Total => _total ??= Prices.Sum();

        public long Cents => _paid;

        public long Now => Environment.TickCount64 + (_note?.Length ?? 0);

        public void Note(string note) => (_note, Paid) = (note, () => { });

        public void Pay(long cents)
        {
            lock (_gate)
            {
                _paid += cents;
                Paid?.Invoke();
            }
        }
    }

    private sealed class Session
    {
        public Guid Token { get; } = Guid.NewGuid();
    }
}
