using System.Collections;
using System.Collections.Frozen;
using System.Collections.Immutable;
using System.Collections.ObjectModel;
using System.Net;
using System.Runtime.Serialization;
using System.Text.Json;
using Lattice.Orleans.Serializers;
using Microsoft.Extensions.DependencyInjection;
using Newtonsoft.Json.Converters;
using Newtonsoft.Json.Linq;
using Orleans.Serialization;
using Orleans.Storage;
using Orleans.Streams;
using Orleans.TestingHost;

namespace Lattice.Orleans.Tests.Serializers;

[GenerateSerializer, Alias("test.box`1")]
public sealed class Box<T>
{
    [Id(0)]
    public T? Value { get; set; }
}

[GenerateSerializer, Alias("test.audited")]
public abstract record Audited
{
    [Id(0)]
    public int Changes { get; init; }
}

[GenerateSerializer, Alias("test.full-name")]
public sealed record FullName(string Given, string Family) : Audited
{
    [Id(0)]
    public int Years { get; init; }

    public string Last => Family;
}

[GenerateSerializer, Alias("test.customer")]
public sealed class Customer
{
    [Id(0)]
    public bool IsActive { get; set; } = true;

    [Id(1)]
    public long Balance { get; private set; }

    [Id(2)]
    public List<string> Roles { get; set; } = ["trial"];

    public static Customer Paying() =>
        new()
        {
            IsActive = false,
            Balance = 100,
            Roles = ["paid"],
        };

    public override string ToString() => $"{IsActive} {Balance} {string.Join(',', Roles)}";
}

[GenerateSerializer, Alias("test.renamed-balance")]
public sealed class RenamedBalance
{
    [Id(1), Newtonsoft.Json.JsonProperty("Balance")]
    public long Credit { get; private set; }
}

/// <summary>Has parts that only its constructor can make.</summary>
[GenerateSerializer, Alias("test.wired")]
public sealed class Wired
{
    [NonSerialized]
    private readonly List<string> _notes = [];

    public Wired()
    {
        View = Lines.AsReadOnly();
        Lines.CollectionChanged += (_, _) => HasChanged = true;
    }

    [Id(0)]
    public ObservableCollection<string> Lines { get; } = [];

    [Id(1)]
    public HashSet<string> ByLength { get; } = new(EqualityComparer<string>.Create((a, b) => a!.Length == b!.Length, text => text.Length));

    [Id(2), Newtonsoft.Json.JsonIgnore]
    public string? Password { get; set; }

    [field: NonSerialized]
    public IReadOnlyList<string> View { get; }

    [field: NonSerialized]
    public bool HasChanged { get; private set; }

    public List<string> Notes => _notes;

    [OnDeserialized]
    internal void ForgetChanges(StreamingContext context) => HasChanged = false;
}

[GenerateSerializer, Alias("test.friend")]
public sealed class Friend
{
    [Id(0)]
    public HashSet<Friend> Friends { get; set; } = [];

    [Id(1)]
    public string Name { get; set; } = null!;

    public override bool Equals(object? obj) => Name == (obj as Friend)?.Name;

    public override int GetHashCode() => Name.GetHashCode(StringComparison.Ordinal);
}

[GenerateSerializer, Alias("test.ring")]
public sealed class Ring(int capacity) : IEnumerable<int>
{
    [Id(0)]
    private readonly int[] _items = new int[capacity];

    public IEnumerator<int> GetEnumerator() => ((IEnumerable<int>)_items).GetEnumerator();

    IEnumerator IEnumerable.GetEnumerator() => GetEnumerator();
}

/// <summary>The default format of states, beyond the classes that <see cref="RandomStateTests"/> draws.</summary>
public sealed class ExactJsonTests : IDisposable
{
    private const string CustomerType = "Lattice.Orleans.Tests.Serializers.Customer, Lattice.Orleans.Tests";

    private readonly SerializerSilo _silo = new();
    private readonly StateSerializer _serializer;

    public ExactJsonTests() => _serializer = _silo.CreateSerializer();

    public void Dispose() => _silo.Dispose();

    [Fact]
    public void An_ordinary_state_has_the_JSON_of_Orleans_with_all_its_values()
    {
        string list = "System.Collections.Generic.List`1[[System.String, System.Private.CoreLib]], System.Private.CoreLib";

        Assert.Equal(
            $$$"""{"$id":"exact","$type":"{{{CustomerType}}}","IsActive":false,"Balance":100,"""
                + $$$""" "Roles":{"$id":"1","$type":"{{{list}}}","$values":["paid"]},"$ids":"0,1,2"}""".TrimStart(),
            Write(Customer.Paying())
        );
    }

    [Fact]
    public void Bytes_have_the_JSON_of_Orleans()
    {
        byte[] bytes = [0, 1, 254, 255];

        Assert.Equal(_silo.Configured.Serialize(bytes).ToString(), Write(bytes));
    }

    [Fact]
    public void A_record_of_version_0_5_0_is_read_as_before()
    {
        BinaryData stored = _silo.Configured.Serialize(Customer.Paying());

        Assert.Equal("True 0 trial,paid", $"{_serializer.Deserialize<Customer>(stored)}");
    }

    [Fact]
    public void A_member_whose_id_was_stored_with_another_name_needs_a_declaration()
    {
        var tags = new Box<HashSet<string>> { Value = new(StringComparer.OrdinalIgnoreCase) { "a" } };
        var customer = new BinaryData(Replace(Write(Customer.Paying()), "Balance", "Credit"));
        using var renamed = new SerializerSilo(silo =>
            silo.ConfigureLatticeClass<Customer>(c => c.Renamed("Credit", to: "Balance"))
                .ConfigureLatticeClass<Box<HashSet<string>>>(c => c.Renamed("Tags", to: "Value"))
        );
        using var replaced = new SerializerSilo(silo => silo.ConfigureLatticeClass<Customer>(c => c.Replaced("Credit", by: "Balance")));

        Exception undeclared = Assert.ThrowsAny<InvalidOperationException>(() => _serializer.Deserialize<Customer>(customer));

        Assert.Contains("Customer>(c => c.Renamed(\"Credit\", to: \"Balance\"));", undeclared.Message, StringComparison.Ordinal);
        Assert.Equal("False 100 paid", $"{renamed.CreateSerializer().Deserialize<Customer>(customer)}");
        Assert.Equal("False 0 paid", $"{replaced.CreateSerializer().Deserialize<Customer>(customer)}");
        Assert.Equal("False 0 paid", $"{Read<Customer>(Replace($"{customer}", "0,1,2", "0,7,2"))}");
        Assert.Contains(
            "A",
            renamed.CreateSerializer().Deserialize<Box<HashSet<string>>>(new(Replace(Write(tags), "Value", "Tags"))).Value!
        );
    }

    [Fact]
    public void A_parameter_of_a_record_is_found_although_a_getter_has_its_former_name_and_a_base_class_is_new()
    {
        var former = new BinaryData("""{"$id":"exact","First":"Ada","Last":"Lovelace","Age":36,"$ids":"p0,p1,0"}""");
        using var silo = new SerializerSilo(silo =>
            silo.ConfigureLatticeClass<FullName>(c =>
                c.Renamed("First", to: "Given").Renamed("Last", to: "Family").Renamed("Age", to: "Years")
            )
        );

        Assert.Equal(new FullName("Ada", "Lovelace") { Years = 36 }, silo.CreateSerializer().Deserialize<FullName>(former));
    }

    [Fact]
    public void Members_that_have_exchanged_their_ids_keep_their_values() =>
        Assert.Equal("False 100 paid", $"{Read<Customer>(Replace(Write(Customer.Paying()), "0,1,2", "1,0,2"))}");

    [Fact]
    public void A_record_of_version_0_5_0_follows_renames_and_conversions()
    {
        var stored = new BinaryData($$"""{"$id":"1","$type":"{{CustomerType}}","Credit":"2"}""");
        using var silo = new SerializerSilo(silo =>
            silo.ConfigureLatticeClass<Customer>(c =>
                c.Renamed("Credit", to: "Balance").Convert("Balance", (string euros) => 100 * long.Parse(euros, provider: null))
            )
        );

        Assert.Equal(200, silo.CreateSerializer().Deserialize<Customer>(stored).Balance);
    }

    [Theory]
    [InlineData("null")]
    [InlineData("1.5")]
    [InlineData("1e30")]
    [InlineData("\"007\"")]
    [InlineData("\"many\"")]
    public void A_value_that_its_member_cannot_hold_fails_the_read(string stored)
    {
        string customer = Replace(Write(Customer.Paying()), "100", stored);

        Exception failure = Assert.Throws<InvalidOperationException>(() => Read<Customer>(customer));

        Assert.Contains("Customer.Balance is no System.Int64", failure.Message, StringComparison.Ordinal);
    }

    [Fact]
    public void A_float_is_not_rounded_from_a_double() =>
        Assert.Throws<InvalidOperationException>(() =>
            Read<Box<float>>(Replace(Write(new Box<float> { Value = 1.5f }), "1.5", "52.520008123"))
        );

    [Fact]
    public void A_key_that_is_read_as_a_number_keeps_its_text() =>
        Assert.Throws<InvalidOperationException>(() =>
            Read<Dictionary<int, int>>(Replace(Write(new Dictionary<int, int> { [7] = 1 }), "\"7", "\"007"))
        );

    [Fact]
    public void Common_values_have_the_text_of_Orleans()
    {
        var noon = new DateTime(2027, 1, 8, 12, 0, 0, DateTimeKind.Utc);
        AssertText(noon, noon.AddMilliseconds(120), noon.AddTicks(1), noon.ToLocalTime(), DateTime.MaxValue, DateTime.MinValue);
        AssertText(new DateTimeOffset(noon).ToOffset(TimeSpan.FromMinutes(-90)).AddMilliseconds(5), DateTimeOffset.MinValue);
        AssertText(1.0, -0.0, 0.1, 1e300, double.Epsilon, double.NaN, double.NegativeInfinity);
        AssertText(1f, 0.1f, float.MaxValue);
        AssertText(TimeSpan.MinValue, TimeSpan.FromSeconds(90));
        AssertText(ulong.MaxValue);
        AssertText(DayOfWeek.Friday, (DayOfWeek)(-1));
        AssertText("", "a\"b\\c\n\u0001", "grüß 😀");

        void AssertText<T>(params T[] values) =>
            Assert.All(values, value => Assert.Equal(($"{_silo.Configured.Serialize(value)}", value), (Write(value), Copy(value))));
    }

    [Fact]
    public void A_state_that_an_operator_has_indented_is_still_exact()
    {
        string indented = JToken.Parse(Write(Customer.Paying())).ToString();

        Assert.Equal("False 100 paid", $"{Read<Customer>(indented)}");
    }

    [Fact]
    public void Views_handlers_and_comparers_of_the_constructor_keep_working()
    {
        var written = new Wired
        {
            Lines = { "tea" },
            ByLength = { "abc" },
            Notes = { "urgent" },
            Password = "secret",
        };

        Wired read = Copy(written);

        Assert.False(read.HasChanged);
        read.Lines.Add("milk");
        Assert.Equal(["tea", "milk"], read.View);
        Assert.Equal((true, true, "urgent", null), (read.HasChanged, read.ByLength.Contains("xyz"), read.Notes.Single(), read.Password));
    }

    [Fact]
    public void A_set_within_a_cycle_finds_its_items()
    {
        var ann = new Friend { Name = "ann" };
        ann.Friends.Add(new Friend { Name = "bob", Friends = [ann] });

        Friend read = Copy(ann);

        Assert.Contains(read, read.Friends.Single().Friends);
        Assert.Same(read, read.Friends.Single().Friends.Single());
    }

    [Fact]
    public void A_text_that_was_cut_within_an_emoji_is_kept()
    {
        string cut = "a😀"[..2];

        Assert.Equal(KeyValuePair.Create(cut, cut), CopyInBox(new Dictionary<string, string> { [cut] = cut }).Single());
    }

    [Fact]
    public void Collections_that_Orleans_cannot_read_come_back()
    {
        Assert.Equal(["a"], CopyInBox<IReadOnlyList<string>>(["a"]));
        Assert.Equal([2, 3], CopyInBox(Enumerable.Range(1, 3).Where(number => number > 1)));
        Assert.Equal(["a"], CopyInBox<IEnumerable<string>>(new Dictionary<string, int> { ["a"] = 1 }.Keys));
        Assert.Equal(StringComparer.OrdinalIgnoreCase, CopyInBox(FrozenSet.Create(StringComparer.OrdinalIgnoreCase, "a")).Comparer);
        Assert.Equal(["a"], CopyInBox(FrozenSet.Create("a")));
        Assert.Equal([2, 1], CopyInBox(ImmutableStack.Create(1, 2)).ToArray());
        Assert.Equal([0, 0], CopyInBox(new Ring(2)));
        Assert.Equal(1, CopyInBox(new Dictionary<GrainId, int> { [SerializerSilo.Grain] = 1 })[SerializerSilo.Grain]);
        Assert.Equal(1, CopyInBox(new Dictionary<object, int> { [7] = 1 })[7]);
    }

    [Fact]
    public void Values_with_converters_come_back()
    {
        ICartGrain grain = _silo.Services.GetRequiredService<IGrainFactory>().GetGrain<ICartGrain>("a");
        var stream = StreamId.Create("orders", "a");

        Assert.Equal((grain, stream), CopyInBox((grain, stream)));
        Assert.Equal(grain, CopyInBox<object>(grain));
        Assert.Equal(IPAddress.Loopback, CopyInBox(IPAddress.Parse("127.0.0.1")));
        Assert.Equal([1, 2], CopyInBox(new byte[] { 1, 2 }));
        Assert.Equal(new Uri("https://example.com/a%20b"), CopyInBox(new Uri("https://example.com/a%20b")));
        Assert.Equal(new Version(1, 2), CopyInBox(new Version(1, 2)));
        Assert.Equal(1, ((JObject)CopyInBox<object>(new JObject { ["$ref"] = 1 })).Value<int>("$ref"));
        Assert.Equal("False 100 paid", $"{CopyInBox(KeyValuePair.Create(1, Customer.Paying())).Value}");
        Assert.Equal("False 100 paid", $"{CopyInBox(Tuple.Create(Customer.Paying())).Item1}");
    }

    [Fact]
    public async Task A_handle_of_a_subscription_comes_back()
    {
        await using TestCluster silos = await TestSilos.StartAsync(_silo.Lattice, "handles", silo =>
            silo.AddLatticeGrainStorage("PubSubStore").AddLatticeStreams("events")
        );
        IStreamProvider provider = silos.GetSiloServiceProvider().GetRequiredKeyedService<IStreamProvider>("events");
        IGrainStorage storage = silos.GetSiloServiceProvider().GetRequiredKeyedService<IGrainStorage>("PubSubStore");
        StreamSubscriptionHandle<int> handle = await provider.GetStream<int>("orders", "a").SubscribeAsync((_, _) => Task.CompletedTask);
        var read = new GrainState<Box<StreamSubscriptionHandle<int>>>();

        await storage.WriteStateAsync(
            "handle",
            SerializerSilo.Grain,
            new GrainState<Box<StreamSubscriptionHandle<int>>>(new() { Value = handle })
        );
        await storage.ReadStateAsync("handle", SerializerSilo.Grain, read);

        Assert.Equal((handle.HandleId, handle.StreamId), (read.State!.Value!.HandleId, read.State.Value.StreamId));
        await read.State.Value.UnsubscribeAsync();
        Assert.Empty(await provider.GetStream<int>("orders", "a").GetAllSubscriptionHandles());
    }

    [Fact]
    public void A_renamed_member_keeps_its_value_under_its_former_name()
    {
        string stored = Replace(Write(Customer.Paying()), CustomerType, "Former.Name, Former");

        Assert.Equal(100, Read<RenamedBalance>(stored).Credit);
    }

    [Fact]
    public void A_converter_of_the_application_applies_without_ending_the_exact_format()
    {
        using var silo = new SerializerSilo(silo =>
            silo.Configure<OrleansJsonSerializerOptions>(o => o.JsonSerializerSettings.Converters.Add(new StringEnumConverter()))
        );

        BinaryData stored = silo.CreateSerializer().WriteChecked((DayOfWeek.Friday, Customer.Paying()), SerializerSilo.Grain).Bytes;

        Assert.Contains("\"Friday\"", stored.ToString(), StringComparison.Ordinal);
    }

    [Fact]
    public void Values_that_cannot_be_stored_are_rejected_at_every_write()
    {
        for (int i = 0; i < 200; i++)
        {
            Write(new Box<object> { Value = i });
        }

        var json = new Box<object> { Value = JsonElement.Parse("[1]") };
        var ordered = new Box<SortedSet<int>> { Value = new(Comparer<int>.Create((a, b) => b - a)) };
        var chain = new Box<object>();
        for (int i = 0; i < 100_000; i++)
        {
            chain = new Box<object> { Value = chain };
        }

        Assert.Throws<InvalidOperationException>(() => Write(json));
        Assert.Throws<InvalidOperationException>(() => Write(new Box<object> { Value = new List<JObject>() }));
        Assert.Contains(
            "Box.Value.Comparer",
            Assert.Throws<InvalidOperationException>(() => Write(ordered)).Message,
            StringComparison.Ordinal
        );
        Assert.Contains("500 levels", Assert.Throws<NotSupportedException>(() => Write(chain)).Message, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("\"IsActive\":false,", "", "True 100 paid")]
    [InlineData("\"Balance\":100", "\"#_balance\":\"100\",\"Removed\":{}", "False 100 paid")]
    [InlineData("List`1", "HashSet`1", "False 100 paid")]
    [InlineData(CustomerType, "Former.Name, Former", "False 100 paid")]
    public void A_state_of_an_earlier_version_of_its_class_is_read(string present, string former, string expected)
    {
        Assert.Equal(expected, $"{Read<Customer>(Replace(Write(Customer.Paying()), present, former))}");
    }

    [Fact]
    public void An_object_is_found_after_the_member_that_contained_it_was_removed()
    {
        var shared = Customer.Paying();

        string stored = Replace(Write((shared, shared)), "\"Item1\"", "\"Removed\"");

        Assert.Equal("False 100 paid", $"{Read<(Customer, Customer)>(stored).Item2}");
    }

    [Fact]
    public void A_renamed_class_is_found_by_its_alias_where_another_type_is_declared()
    {
        List<object> events = [Customer.Paying(), new List<Customer> { Customer.Paying() }];

        List<object> read = Read<List<object>>(Replace(Write(events), CustomerType, "Former.Name, Former"));

        Assert.Equal(["False 100 paid", "False 100 paid"], [$"{read[0]}", $"{((List<Customer>)read[1])[0]}"]);
    }

    [Fact]
    public void A_renamed_class_is_found_in_a_record_of_version_0_5_0()
    {
        string stored = _silo.Configured.Serialize<List<Customer>>([new Customer { Roles = ["kept"] }]).ToString();
        string untyped = _silo.Configured.Serialize<List<object>>([new Customer()]).ToString();

        Assert.Contains("kept", Read<List<Customer>>(Replace(stored, CustomerType, "Former.Name, Former"))[0].Roles);
        Assert.IsType<Customer>(Read<List<object>>(Replace(untyped, CustomerType, "test.customer, Former"))[0]);
        Exception unknown = Assert.ThrowsAny<Exception>(() => Read<List<object>>(Replace(untyped, CustomerType, "Former.Name, Former")));
        Assert.Contains("[Alias] with its former namespace and name", unknown.Message, StringComparison.Ordinal);
    }

    [Fact]
    public void An_unknown_or_unrelated_class_is_not_read_as_the_declared_one()
    {
        var derived = new Box<BaseClass<int>> { Value = new DerivedClass<int>(1) };
        string ofNewVersion = Replace(Replace(Write(derived), "DerivedClass", "NewClass"), "test.derived", "test.new");
        string unrelated = Replace(Write(Customer.Paying()), CustomerType, "Former.Name, Former");

        Assert.Throws<Newtonsoft.Json.JsonSerializationException>(() => Read<Box<BaseClass<int>>>(ofNewVersion));
        Assert.Throws<Newtonsoft.Json.JsonSerializationException>(() => Read<Friend>(unrelated));
        Assert.Throws<Newtonsoft.Json.JsonSerializationException>(() => Read<Friend>(Write(Customer.Paying())));
    }

    private static string Replace(string json, string present, string former)
    {
        Assert.Contains(present, json, StringComparison.Ordinal);
        return json.Replace(present, former, StringComparison.Ordinal);
    }

    private string Write<T>(T state) => _serializer.WriteChecked(state, SerializerSilo.Grain).Bytes.ToString();

    private T Read<T>(string json) => _serializer.Deserialize<T>(new BinaryData(json));

    private T Copy<T>(T state) => Read<T>(Write(state));

    private T CopyInBox<T>(T value) => Copy(new Box<T> { Value = value }).Value!;
}
