using System.Text;
using Lattice.Client;
using Lattice.Client.Core.Applications;
using Lattice.Grains.Requests;
using Orleans.TestingHost;
using static Lattice.Orleans.Tests.OrderApplication;

namespace Lattice.Orleans.Tests;

/// <summary>Lists, indexes and expiry of states. The cluster has two groups, so most commits take two phases.</summary>
[Collection(LatticeCluster.Name)]
[Full(Part.Applications)]
public sealed class IndexTests(LatticeFixture lattice)
{
    [Fact]
    public async Task States_are_listed_read_and_found_by_value_and_by_range()
    {
        await using OrderApplication shop = await StartAsync(lattice.Client);
        (string Key, string? Customer, int Amount)[] orders =
        [
            ("a", "ann", 10),
            ("b", "ann", -3),
            ("c", "ann\0", 2),
            ("d", "an}n", 0),
            ("e", null, 7),
            ("f/{x}", "anna", 7),
        ];
        await Task.WhenAll(orders.Select(o => shop[o.Key].SetAsync(new Order { Customer = o.Customer, Amount = o.Amount })));

        Assert.Equal("a b", await shop.FindAsync("customer", "ann"));
        Assert.Equal("d", await shop.FindAsync("customer", "an}n"));
        Assert.Equal("e f/{x}", await shop.FindAsync("amount", 7));
        Assert.Equal("b d c", await KeysAsync(shop.States.FindRangeAsync<Order>("amount", to: 7)));
        Assert.Equal("a b c f/{x}", await KeysAsync(shop.States.FindRangeAsync<Order>("customer", "ann", "ano")));
        Assert.Equal("", await KeysAsync(shop.States.FindRangeAsync<Order>("amount", 5, 1)));

        await shop["a"].SetAsync(new Order { Customer = "bob", Note = new string('x', 1_500_000) });
        await shop["b"].ClearAsync();

        Assert.Equal(("", "a"), (await shop.FindAsync("customer", "ann"), await shop.FindAsync("customer", "bob")));
        StoredState<Order>[] page = await shop.States.ListAsync<Order>().Take(2).ToArrayAsync();
        Assert.Equal("d e f/{x}", await KeysAsync(shop.States.ListAsync<Order>(after: page[^1].Position)));
        Assert.Equal(await shop["a"].GetAsync(), page[0].State);
        Assert.Equal(page[0], await shop.States.ReadAsync<Order>(shop["a"].GetGrainId()));
        Assert.Null(await shop.States.ReadAsync<Order>(shop["b"].GetGrainId()));
        Assert.Equal(new IndexCheck(5, 0, 0, 0), await shop.States.CheckIndexAsync<Order>("customer"));
    }

    [Fact]
    public async Task Of_many_grains_on_two_silos_one_gets_a_unique_value_and_the_others_write_nothing()
    {
        await using OrderApplication shop = await StartAsync(lattice.Client, silos: 2);

        Exception?[] results = await Task.WhenAll(
            Enumerable
                .Range(0, 40)
                .Select(n =>
                    Record.ExceptionAsync(() => shop[n].SetAsync(new Order { Code = "X", Customer = "ann" }, n % 2 == 0 ? ["s"] : []))
                )
        );

        int winner = Assert.Single(Enumerable.Range(0, 40), n => results[n] is null);
        Assert.All(results.OfType<Exception>(), e =>
            Assert.Equal(
                ("code", shop[winner].GetGrainId()),
                Assert.IsType<UniqueIndexException>(e.InnerException) is var u ? (u.Index, u.Owner) : default
            )
        );
        Assert.Equal($"{winner}", await KeysAsync(shop.States.ListAsync<Order>()));
        Assert.Equal($"{winner}", await shop.FindAsync("customer", "ann"));
        await shop[winner].SetAsync(new Order { Code = "Y" });
        await shop["next"].SetAsync(new Order { Code = "X" });
        Assert.Equal("next", await shop.FindAsync("code", "X"));
    }

    [Fact]
    public async Task An_index_is_built_after_the_last_silo_without_it_and_again_after_a_rollback()
    {
        await using OrderApplication shop = await StartAsync(lattice.Client, version: _ => { });
        await Task.WhenAll(
            Enumerable.Range(0, 600).Select(n => shop[n].SetAsync(new Order { Customer = $"c{n % 300}", Code = $"{n % 599}" }))
        );
        SiloHandle old = shop.Cluster.Silos[0];
        shop.Version = Indexed;
        await shop.Cluster.StartAdditionalSiloAsync();

        await AssertIncompleteAsync("customer", "runs a version without it");
        await shop.Cluster.StopSiloAsync(old);
        await shop.Cluster.InitializeClientAsync();

        Assert.Equal("307 7", await shop.FindAsync("customer", "c7"));
        await shop.StatusAsync("code", status => status.Obstacle?.Contains("have the same value", StringComparison.Ordinal) == true);
        await AssertIncompleteAsync("code", "order/599");
        await shop[599].SetAsync(new Order { Code = "599" });
        Assert.Equal(("0", "599"), (await shop.FindAsync("code", "0"), await shop.FindAsync("code", "599")));

        // Only the former version runs for a while, and nobody sees it.
        await shop.ReplaceSiloAsync(_ => { });
        await shop[7].SetAsync(new Order { Customer = "changed" });
        await shop.ReplaceSiloAsync(Indexed);
        Assert.Equal(("7", "307"), (await shop.FindAsync("customer", "changed"), await shop.FindAsync("customer", "c7")));
        await shop["heir"].SetAsync(new Order { Code = "7" });
        Assert.Equal(new IndexCheck(601, 0, 0, 0), await shop.States.CheckIndexAsync<Order>("customer"));

        async Task AssertIncompleteAsync(string index, string reason) =>
            Assert.Contains(
                reason,
                (await Assert.ThrowsAsync<IndexIncompleteException>(() => KeysAsync(shop.States.FindAsync<Order>(index, "")))).Message,
                StringComparison.Ordinal
            );
    }

    [Theory]
    [InlineData(null)]
    [InlineData(2000)]
    public async Task A_grain_whose_old_state_cannot_be_indexed_can_be_read_corrected_and_cleared(int? length)
    {
        await using OrderApplication shop = await StartAsync(lattice.Client, version: _ => { });
        var old = new Order { Code = length is null ? null : new string('x', length.Value), Amount = 1 };
        await Task.WhenAll(shop["a"].SetAsync(old), shop["b"].SetAsync(old));
        shop.Version = options => options.Index<Order>("upper", order => order.Code!.ToUpperInvariant(), unique: true);
        await shop.Cluster.StopSiloAsync(shop.Cluster.Silos[0]);
        await shop.Cluster.StartAdditionalSiloAsync();
        await shop.Cluster.InitializeClientAsync();
        await shop.StatusAsync("upper", status => status.Obstacle?.Contains("order/a", StringComparison.Ordinal) == true);

        Assert.Equal(old, await shop["a"].GetAsync());
        await shop["a"].SetAsync(new Order { Code = "new" });
        await shop["b"].ClearAsync();

        Assert.Equal("a", await shop.FindAsync("upper", "NEW"));
    }

    [Fact]
    public async Task A_write_with_a_value_that_is_too_long_names_the_index()
    {
        await using OrderApplication shop = await StartAsync(lattice.Client);

        Exception failure = await Assert.ThrowsAsync<OrleansException>(() =>
            shop["a"].SetAsync(new Order { Code = new string('x', 2000) })
        );

        Assert.Matches(
            "order/a was not stored.* the limit is 1024 .* 'code' of Order has the longest key",
            failure.InnerException!.Message
        );
    }

    [Fact]
    public async Task The_client_refuses_to_write_an_indexed_state()
    {
        await using OrderApplication shop = await StartAsync(lattice.Client);
        await shop["a"].SetAsync(new Order { Code = "taken" });
        string key = $"{shop.Service}/state/order/order/b";
        const string Twin = """{"Code":"taken"}""";

        await Assert.ThrowsAsync<LatticeRequestException>(() => lattice.Client.PutAsync(key, Twin));
        await Assert.ThrowsAsync<LatticeRequestException>(() => lattice.Client.CompareAndSetAsync(key, Expected.Absent, Twin));
        await Assert.ThrowsAsync<LatticeRequestException>(() => lattice.Client.Transaction().Put(key, Twin).CommitAsync());

        Assert.Null(await lattice.Client.GetAsync(key));
        Assert.NotEqual(0UL, await lattice.Client.PutAsync($"{shop.Service}/state/other/other/b", Twin));
    }

    [Fact]
    public async Task A_list_names_an_unreadable_state_and_where_to_continue()
    {
        await using OrderApplication shop = await StartAsync(lattice.Client);
        await shop["z"].SetAsync(new Order());
        byte[] key = Encoding.UTF8.GetBytes($"{shop.Service}/state/order/order/broken");
        await lattice.Client.ExecuteAsync(new([], [Operation.Put(key, """{"Amount":"many"}"""u8.ToArray())]) { KeepsIndexes = true });

        Exception failure = await Assert.ThrowsAsync<InvalidOperationException>(() => KeysAsync(shop.States.ListAsync<Order>()));

        Assert.Matches("the grain order/broken .* after the position 'order/order/broken'", failure.Message);
        Assert.Equal("z", await KeysAsync(shop.States.ListAsync<Order>(after: "order/order/broken")));
    }

    [Fact]
    public async Task A_check_finds_and_corrects_what_another_program_has_changed()
    {
        await using OrderApplication shop = await StartAsync(lattice.Client);
        await Task.WhenAll(Enumerable.Range(0, 3).Select(n => shop[n].SetAsync(new Order { Customer = $"c{n}" })));
        await shop.StatusAsync("customer", status => status.IsComplete);
        ScannedRecord entry = await lattice
            .Client.ScanPrefixAsync($"{shop.Service}/indexes/orders/Order/customer/entries/{{c1")
            .SingleAsync();
        await lattice.Client.DeleteUncheckedAsync(entry.Key, CancellationToken.None);
        await lattice.Client.DeleteAsync($"{shop.Service}/state/order/order/2");

        Assert.Equal(new IndexCheck(2, 1, 1, 0), await shop.States.CheckIndexAsync<Order>("customer"));

        Assert.Equal(new IndexCheck(2, 0, 0, 0), await shop.States.CheckIndexAsync<Order>("customer"));
        Assert.Equal("1", await shop.FindAsync("customer", "c1"));
    }

    [Fact]
    public async Task The_silos_replace_an_entry_that_was_deleted_by_hand_before_the_index_is_complete_again()
    {
        await using OrderApplication shop = await StartAsync(lattice.Client);
        await shop[1].SetAsync(new Order { Code = "a" });
        await shop.StatusAsync("code", status => status.IsComplete);
        string entries = $"{shop.Service}/unique-indexes/orders/Order/code/entries/";

        Assert.Equal(1, await lattice.Client.DeletePrefixAsync(entries));

        await shop.StatusAsync("code", status => status.IsComplete);
        Assert.Single(await lattice.Client.ScanPrefixAsync(entries).ToArrayAsync());
    }

    [Fact]
    public async Task An_entry_outlives_its_state_even_if_the_clock_of_the_states_group_runs_slow()
    {
        var time = new ManualTime();
        var memory = new InMemoryLatticeClient(time);
        await using OrderApplication shop = await StartAsync(memory, options => Indexed(options.Expire<Order>(TimeSpan.FromDays(15))));
        await shop["a"].SetAsync(new Order { Code = "A" });

        // A group whose clock was ahead needs 16 days for 15.
        time.Pass(TimeSpan.FromDays(16));

        string entries = $"{shop.Service}/unique-indexes/orders/Order/code/entries/";
        Assert.Single(await memory.ScanPrefixAsync(entries).ToListAsync());
    }

    [Fact]
    public async Task A_state_expires_with_its_parts_and_entries_unless_it_is_written_again()
    {
        var time = new ManualTime();
        var memory = new InMemoryLatticeClient(time);
        await using OrderApplication shop = await StartAsync(memory, options => Indexed(options.Expire<Order>(TimeSpan.FromHours(1))));
        await shop["idle"].SetAsync(new Order { Code = "A", Note = new string('x', 1_500_000) });
        await shop["used"].SetAsync(new Order { Code = "B" });

        time.Pass(TimeSpan.FromMinutes(59));
        await shop["used"].SetAsync(new Order { Code = "B" });
        time.Pass(TimeSpan.FromMinutes(1));

        Assert.Equal("", await shop.FindAsync("code", "A"));
        await shop["heir"].SetAsync(new Order { Code = "A" });
        time.Pass(TimeSpan.FromMinutes(30));
        Assert.Equal("heir used", await KeysAsync(shop.States.FindRangeAsync<Order>("code")));
        Assert.DoesNotContain(await memory.ScanAsync().ToListAsync(), found => found.KeyText.Contains("idle", StringComparison.Ordinal));
        Assert.Contains(
            "has expired",
            (await Assert.ThrowsAnyAsync<Exception>(() => shop["idle"].SetAsync(new Order()))).Message,
            StringComparison.Ordinal
        );
    }
}
