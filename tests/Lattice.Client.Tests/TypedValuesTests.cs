using System.Collections.ObjectModel;
using System.Diagnostics;
using System.Numerics;
using System.Text;
using System.Text.Json.Serialization;
using System.Text.Json.Serialization.Metadata;

namespace Lattice.Client.Tests;

public sealed partial class TypedValuesTests
{
    private readonly InMemoryLatticeClient _client = new();
    private readonly LatticeValues<int> _stock;

    public TypedValuesTests() => _stock = new LatticeValues<int>(_client.WithPrefix("shop/"), "stock/");

    [Fact]
    public async Task Values_of_several_types_change_in_one_transaction_or_not_at_all()
    {
        var orders = new LatticeValues<string[]>(_client, "shop/orders/");
        ulong revision = await _stock.PutAsync("tea", 3);
        await orders.PutAsync("old", []);
        LatticeTransaction order = _client
            .Transaction()
            .If(_stock, "tea", Expected.Revision(revision))
            .PutValue(_stock, "tea", 2)
            .PutValue(orders, "7", ["tea"])
            .Delete(orders, "old");

        Assert.True((await order.CommitAsync()).Succeeded);
        LatticeTransactionResult repeated = await order.CommitAsync();

        Assert.Equal((false, 2), (repeated.Succeeded, _stock.Decode("tea", repeated.Records[0])?.Value));
        Assert.Equal(["7"], await orders.ScanAsync().Select(found => found.Key).ToArrayAsync());
    }

    [Fact]
    public async Task Tuples_and_private_setters_come_back()
    {
        var values = new LatticeValues<(int, Visitor)>(_client, "pairs/");

        await values.PutAsync("a", (1, new Visitor().Visit()));

        (int number, Visitor visitor) = (await values.GetAsync("a"))!.Value;
        Assert.Equal((1, 1), (number, visitor.Visits));
    }

    [Fact]
    public async Task A_list_without_a_setter_survives_an_update()
    {
        var bags = new LatticeValues<Bag>(_client, "bags/");
        await bags.PutAsync("a", new Bag { Items = { "tea" } });

        Bag updated = await bags.UpdateAsync("a", bag => bag!);

        Assert.Equal(["note", "tea"], updated.Items);
        Assert.Equal("""{"Items":["note","tea"],"Count":2}""", (await _client.GetAsync("bags/a"))!.Text);
    }

    [Fact]
    public async Task An_update_keeps_what_another_program_has_stored()
    {
        await _client.PutAsync("visitors/a", """{"visits":7,"friend":{"Visits":1,"Age":3},"Phone":"0123"}""");

        await new LatticeValues<Visitor>(_client, "visitors/").UpdateAsync("a", visitor => visitor!.Visit());

        Assert.Equal(
            """{"Visits":8,"Friend":{"Visits":1,"Friend":null,"Age":3},"Phone":"0123"}""",
            (await _client.GetAsync("visitors/a"))!.Text
        );
    }

    [Fact]
    public async Task A_transaction_of_a_view_reaches_the_values_within_it_and_refuses_others()
    {
        await _stock.PutAsync("tea", 3);

        LatticeTransactionResult read = await _client.WithPrefix("shop/").Transaction().Get(_stock, "tea").CommitAsync();

        Assert.Equal("3", read.Records[0]?.Text);
        Assert.Throws<ArgumentException>(() => _client.WithPrefix("bank/").Transaction().Delete(_stock, "tea"));
        Assert.Throws<ArgumentException>(() => _client.Transaction().Delete(_stock, ""));
    }

    [Fact]
    public async Task A_part_of_the_prefix_is_scanned_paged_and_watched_with_the_whole_keys()
    {
        await Task.WhenAll(((string[])["a/1", "b/1", "b/2", "b/3", "c/1"]).Select((key, n) => _stock.PutAsync(key, n)));

        ValuePage<int> first = await _stock.ScanPageAsync("b/", limit: 2);
        ValuePage<int> last = await _stock.ScanPageAsync("b/", limit: 2, first.Continuation);
        ValueChange<int> mark = await _stock.SnapshotAndWatchPrefixAsync("b/").Skip(3).FirstAsync();
        await _stock.PutAsync("a/2", 8);
        await _stock.PutAsync("b/4", 9);

        Assert.Equal(["b/1", "b/2", "b/3"], first.Values.Concat(last.Values).Select(found => found.Key));
        Assert.Null(last.Continuation);
        int[] scanned = await _stock.ScanPrefixAsync("b/").Select(found => found.Value).ToArrayAsync();
        Assert.Equal([1, 2, 3, 9], scanned);
        Assert.Equal("b/4", (await _stock.WatchPrefixAsync("b/", mark.Token).FirstAsync()).Key);
        Assert.Equal([4, null, 0], (await _stock.GetManyAsync(["c/1", "none", "a/1"])).Select(found => found?.Value));
    }

    [Fact]
    public async Task A_context_brings_back_fields_and_members_without_a_setter()
    {
        var values = new LatticeValues<Pair>(_client, "pairs/", Json.Default.Pair);
        var pair = new Pair { Count = (1, 2), Visitor = new Visitor().Visit() };
        pair.Bag.Items.Add("tea");

        await values.PutAsync("a", pair);

        Pair read = (await values.GetAsync("a"))!.Value;
        Assert.Equal(((1, 2), 1, "note tea"), (read.Count, read.Visitor!.Visits, string.Join(' ', read.Bag.Items)));
    }

    [Fact]
    public async Task A_value_that_would_not_come_back_is_refused()
    {
        await AssertRefusedAsync<Pair[]>([new Pair(), new NamedPair()], "[JsonDerivedType(typeof(NamedPair)", Json.Default.PairArray);
        await AssertRefusedAsync(new BigInteger(7), "would be read with another value", Json.Default.BigInteger);
        await AssertRefusedAsync(new Stack<int>([1, 2]), "would be read with another value", Json.Default.StackInt32);
        await AssertRefusedAsync(new Ledger().Add(7), "Ledger.Entries would be read", Json.Default.Ledger);
        await AssertRefusedAsync<Shape>(new Square(Side: 2), "Shape.Side would be read", Json.Default.Shape);
        await AssertRefusedAsync(new ReadOnlyCollection<int>([1]), "could not be read again", Json.Default.ReadOnlyCollectionInt32);
        await AssertRefusedAsync(new Safe(pin: 7), "Safe._pin is not public", Json.Default.Safe);
        await AssertRefusedAsync(new Safe { Owner = "ada" }, "Safe.Owner is not public", Json.Default.Safe);
        await AssertRefusedAsync(new Safe().Visit(), "Safe._guard is not public", Json.Default.Safe);
        await AssertRefusedAsync(new StringBuilder("text"), "without its text", Json.Default.StringBuilder);
        await AssertRefusedAsync(new HashSet<string>(StringComparer.OrdinalIgnoreCase), "its comparer", Json.Default.HashSetString);
        await AssertRefusedAsync<Timed[]>([new(new Stack<int>([1, 2]))], "[0].Steps[0] would be read", Json.Default.TimedArray);
        await AssertRefusedAsync(new Page { Total = 9 }, "without Total", Json.Default.Page);
        await AssertRefusedAsync(new Note("cut \ud83d", Tag: null), "half a character", Json.Default.Note);
        await AssertRefusedAsync(new SortedSet<int>(Comparer<int>.Create((a, b) => b - a)), "its comparer", Json.Default.SortedSetInt32);
        await AssertRefusedAsync(
            new Dictionary<string, int>(StringComparer.OrdinalIgnoreCase).AsReadOnly(),
            "its comparer",
            Json.Default.IReadOnlyDictionaryStringInt32
        );
        await AssertRefusedAsync<List<int>>(new Page { Total = 9 }, "without Total", Json.Default.ListInt32);

        Assert.Empty(await _client.ScanAsync().ToArrayAsync());

        async Task AssertRefusedAsync<T>(T value, string reason, JsonTypeInfo<T> json)
        {
            foreach (LatticeValues<T> values in (LatticeValues<T>[])[new(_client, "a/"), new(_client, "b/", json)])
            {
                NotSupportedException refusal = await Assert.ThrowsAsync<NotSupportedException>(() => values.PutAsync("key", value));
                Assert.Contains(reason, refusal.Message, StringComparison.Ordinal);
            }
        }
    }

    [Fact]
    public async Task Hidden_state_that_comes_back_or_is_excluded_is_no_loss()
    {
        var values = new LatticeValues<Labels>(_client, "labels/");
        var labels = new Labels
        {
            Name = "ada 😀",
            Plain = new(StringComparer.Ordinal) { "a" },
        };
        labels.Counts["Tea"] = 1;
        labels.Use();

        await values.PutAsync("a", labels);

        Labels read = (await values.GetAsync("a"))!.Value;
        Assert.Equal(("ada 😀", 1, 2), (read.Name, read.Counts["TEA"], read.Use()));
    }

    [Fact]
    public async Task A_declared_subclass_and_a_property_that_depends_on_the_time_are_stored()
    {
        var shapes = new LatticeValues<Shape>(_client, "shapes/");

        await shapes.PutAsync("a", new Circle(Radius: 2));

        Assert.Equal(new Circle(Radius: 2), (await shapes.GetAsync("a"))?.Value);
    }

    [Fact]
    public async Task An_update_with_a_context_keeps_a_name_in_another_case_and_a_member_of_any_type()
    {
        await _client.PutAsync("notes/a", """{"text":"old","Tag":7}""");

        await new LatticeValues<Note>(_client, "notes/", Json.Default.Note).UpdateAsync("a", note => note! with { Text = "new" });

        Assert.Equal("""{"Text":"new","Tag":7,"text":"old"}""", (await _client.GetAsync("notes/a"))!.Text);
    }

    [Fact]
    public async Task An_update_keeps_no_member_of_another_subclass()
    {
        await _client.PutAsync("shapes/a", """{"$type":"circle","Radius":2,"Fill":"red"}""");

        await new LatticeValues<Shape>(_client, "shapes/").UpdateAsync("a", _ => new Shape());

        Assert.Equal("{}", (await _client.GetAsync("shapes/a"))!.Text);
    }

    [JsonSerializable(typeof(Note))]
    [JsonSerializable(typeof(Page))]
    [JsonSerializable(typeof(Shape))]
    [JsonSerializable(typeof(ReadOnlyCollection<int>))]
    [JsonSerializable(typeof(Pair[]))]
    [JsonSerializable(typeof(BigInteger))]
    [JsonSerializable(typeof(Stack<int>))]
    [JsonSerializable(typeof(Ledger))]
    [JsonSerializable(typeof(Safe))]
    [JsonSerializable(typeof(List<int>))]
    [JsonSerializable(typeof(SortedSet<int>))]
    [JsonSerializable(typeof(IReadOnlyDictionary<string, int>))]
    [JsonSerializable(typeof(StringBuilder))]
    [JsonSerializable(typeof(HashSet<string>))]
    [JsonSerializable(typeof(Timed[]))]
    private sealed partial class Json : JsonSerializerContext;

    [JsonDerivedType(typeof(Circle), "circle")]
    [JsonDerivedType(typeof(Square))]
    private record Shape;

    private sealed record Square(int Side) : Shape;

    private sealed record Note(string? Text, object? Tag);

    private sealed class Page : List<int>
    {
        public int Total { get; set; }
    }

    private sealed record Circle(int Radius) : Shape
    {
        public long Age => Stopwatch.GetTimestamp() - Radius;
    }

    private class Pair
    {
        public (int, int) Count { get; init; }

        public Visitor? Visitor { get; init; }

        public Bag Bag { get; } = new();
    }

    private sealed class NamedPair : Pair;

    private sealed class Ledger
    {
        private readonly List<int> _entries = [];

        public string Name { get; set; } = "";

        public IReadOnlyList<int> Entries => _entries;

        public Ledger Add(int entry)
        {
            _entries.Add(entry);
            return this;
        }
    }

    private sealed class Timed(Stack<int> steps)
    {
        private readonly long _began = Stopwatch.GetTimestamp();

        public Stack<int> Steps { get; } = steps;

        public long Age => Stopwatch.GetTimestamp() - _began;
    }

    private sealed class Safe
    {
        private readonly int _pin;
        private readonly Visitor _guard = new();

        public Safe() { }

        public Safe(int pin) => _pin = pin;

        internal string? Owner { get; init; }

        public bool Opens(int pin) => pin == _pin;

        public Safe Visit()
        {
            _guard.Visit();
            return this;
        }
    }

    private sealed class Labels
    {
        private readonly Lock _lock = new();
        private string _name = "";

        [JsonInclude]
        private int _uses;

        [JsonIgnore]
        private Guid _session;

        public string Name
        {
            get => _name;
            set => _name = value.Trim();
        }

        public HashSet<string> Plain { get; init; } = [];

        [JsonObjectCreationHandling(JsonObjectCreationHandling.Populate)]
        public Dictionary<string, int> Counts { get; } = new(StringComparer.OrdinalIgnoreCase);

        public int Use()
        {
            lock (_lock)
            {
                _session = _session == Guid.Empty ? Guid.NewGuid() : _session;
                return ++_uses;
            }
        }
    }

    private sealed class Bag
    {
        public List<string> Items { get; } = ["note"];

        public int Count => Items.Count;
    }

    private sealed class Visitor
    {
        public int Visits { get; private set; }

        public Visitor? Friend { get; init; }

        public Visitor Visit()
        {
            Visits++;
            return this;
        }
    }
}
