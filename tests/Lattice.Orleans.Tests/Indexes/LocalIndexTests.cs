using System.Text;
using Lattice.Client;
using Lattice.Client.Core.Applications;
using Lattice.Grains.Requests;
using Lattice.Orleans.Connections;
using static Lattice.Orleans.Tests.OrderApplication;

namespace Lattice.Orleans.Tests.Indexes;

/// <summary>Indexes whose entries lie in the slots of their states.</summary>
public sealed class LocalIndexTests
{
    // In ascending order. Braces must not become the tag of an entry, nor must the bytes that a descending index turns into braces.
    private static readonly string[] Values = ["", "y", "z", "z\u0001", "zz", "{", "{a}", "{z", "|", "}", "\u0084", "\u0085"];

    private readonly InMemoryLatticeClient _lattice = new();

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Entries_share_the_slots_of_their_states_and_keep_the_order_of_their_values(bool descends)
    {
        GrainIndex<Order, string> index = new("code", order => order.Code) { IsLocal = true, IsDescending = descends };
        await using OrderApplication shop = await StartAsync(_lattice, options => options.AddIndex(index));
        await shop.StatusAsync(index.Name, status => status.IsComplete);
        await Task.WhenAll(Values.Select(value => shop[$"of{value}"].SetAsync(new Order { Code = value })));
        IndexLookup<Order, string> byCode = shop.States.By(index);

        List<StoredState<Order>> all = await byCode.FindRangeAsync().ToListAsync();

        Assert.Equal(descends ? Values.Reverse() : Values, all.Select(order => order.State.Code));
        Assert.Equal(
            all.Skip(5).Select(order => order.Grain),
            await byCode.FindRangeAsync(after: all[4].Position).Select(order => order.Grain).ToListAsync()
        );
        Assert.Equal(descends ? "of{ ofzz" : "ofzz of{", await KeysAsync(byCode.FindRangeAsync(from: "zz", to: "{a}")));
        foreach (string value in Values)
        {
            Assert.Equal($"of{value}", await KeysAsync(byCode.FindAsync(value)));
        }

        List<ScannedRecord> entries = await EntriesAsync(shop);
        Assert.Equal(Values.Length, entries.Count);
        Assert.All(entries, entry =>
            Assert.Equal(
                SlotHash.SlotOf([.. RecordKey.Prefix(shop.Service, "state"), .. entry.Record.Value.Span]),
                SlotHash.SlotOf(entry.Key.Span)
            )
        );
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    [Full(Part.Applications)]
    public async Task An_index_that_becomes_local_or_global_is_built_again_and_keeps_no_former_entries(bool becomesLocal)
    {
        await using OrderApplication shop = await StartAsync(_lattice, options => options.AddIndex(ByCode(!becomesLocal)));
        await shop["first"].SetAsync(new Order { Code = "a" });
        await shop.StatusAsync("code", status => status.IsComplete);

        await shop.AddSiloAsync(options => options.AddIndex(ByCode(becomesLocal)));

        Assert.Matches("has another function", (await shop.States.GetIndexStatusAsync<Order>("code")).Obstacle);
        await shop.StopOldestSiloAsync();
        Assert.Equal("first", await shop.FindAsync("code", "a"));
        List<ScannedRecord> entries = await Eventually.HoldsAsync(
            () => EntriesAsync(shop).AsTask(),
            left => left.Count == 1,
            OrderApplication.Timeout,
            "the former entry is deleted"
        );
        Assert.Equal(becomesLocal, entries[0].Key.Span.IndexOf("/entries/="u8) >= 0);

        static GrainIndex<Order, string> ByCode(bool isLocal) => new("code", order => order.Code) { IsLocal = isLocal };
    }

    [Fact]
    public void A_unique_index_cannot_be_local()
    {
        GrainIndex<Order, string> index = new("code", order => order.Code) { IsLocal = true, IsUnique = true };

        Assert.Matches("Remove IsLocal", Assert.Throws<ArgumentException>(() => new LatticeGrainStorageOptions().AddIndex(index)).Message);
    }

    // Stored entries and events have these tags.
    [Fact]
    public void The_tag_of_a_slot_is_the_smallest_number_in_it()
    {
        int slot = SlotHash.SlotOf("a"u8);
        int smallest = Enumerable.Range(0, int.MaxValue).First(number => SlotHash.SlotOf(Encoding.ASCII.GetBytes($"{number}")) == slot);

        Assert.Equal($"{{{smallest}}}", Encoding.ASCII.GetString(SlotTags.Beside("a"u8)));
    }

    private ValueTask<List<ScannedRecord>> EntriesAsync(OrderApplication shop) =>
        ((ILatticeClient)_lattice)
            .ScanPrefixAsync($"{shop.Service}/indexes/orders/Order/code")
            .Where(found => found.KeyText.Contains("/entries/", StringComparison.Ordinal))
            .ToListAsync();
}
