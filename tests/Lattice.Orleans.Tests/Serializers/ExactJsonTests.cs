using System.Collections.Frozen;
using System.Collections.Immutable;
using System.Net;
using System.Text.Json;
using Microsoft.Extensions.DependencyInjection;
using Newtonsoft.Json.Converters;
using Newtonsoft.Json.Linq;
using Orleans.Serialization;
using Orleans.Storage;
using Orleans.Streams;
using Orleans.TestingHost;

namespace Lattice.Orleans.Tests.Serializers;

/// <summary>The default format of states, beyond the classes that <see cref="RandomStateTests"/> draws.</summary>
public sealed class ExactJsonTests : ExactJsonFixture
{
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

        Assert.Equal(Silo.Configured.Serialize(bytes).ToString(), Write(bytes));
    }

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
            Assert.All(values, value => Assert.Equal(($"{Silo.Configured.Serialize(value)}", value), (Write(value), Copy(value))));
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
        ICartGrain grain = Silo.Services.GetRequiredService<IGrainFactory>().GetGrain<ICartGrain>("a");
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
        await using TestCluster silos = await TestSilos.StartAsync(Silo.Lattice, "handles", silo =>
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
}
