using System.Text;
using Lattice.Client;
using Lattice.Client.Core.Applications;
using Lattice.Grains.Requests;
using Orleans.TestingHost;
using static Lattice.Orleans.Tests.OrderApplication;

namespace Lattice.Orleans.Tests.Indexes;

/// <summary>An index is right or says that it is not, whichever silos run.</summary>
[Full(Part.Applications)]
public sealed class IndexDeploymentTests
{
    private readonly ManualTime _time = new();
    private readonly InMemoryLatticeClient _lattice;

    public IndexDeploymentTests() => _lattice = new InMemoryLatticeClient(_time);

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task A_silo_with_other_grain_classes_comes_and_goes_without_a_rebuild(bool hasIndex)
    {
        await using OrderApplication shop = await StartWithOrderAsync(ByCode);
        LatticeGrainStates host = shop.States;
        shop.HostsOrders = false;

        SiloHandle other = await shop.AddSiloAsync(hasIndex ? ByCode : _ => { });

        Assert.Equal("first", await KeysAsync(host.FindAsync<Order>("code", "a")));
        Assert.Equal("first", await KeysAsync((hasIndex ? shop.States : host).FindAsync<Order>("code", "a")));
        await shop.Cluster.StopSiloAsync(other);
        Assert.Equal(new IndexStatus(IsComplete: true, States: 0, Obstacle: null), await host.GetIndexStatusAsync<Order>("code"));
    }

    [Fact]
    public async Task A_changed_function_under_the_old_name_makes_the_index_incomplete_until_it_is_rebuilt()
    {
        await using OrderApplication shop = await StartWithOrderAsync(ByCode);

        await shop.AddSiloAsync(options => options.Index<Order>("code", order => order.Code?.ToUpperInvariant(), unique: true));

        foreach (LatticeGrainStates states in shop.Cluster.Silos.Select(shop.StatesOf))
        {
            Assert.Matches("has another function", (await states.GetIndexStatusAsync<Order>("code")).Obstacle);
        }

        await shop.StopOldestSiloAsync();
        Assert.Equal("first", await shop.FindAsync("code", "A"));
        Assert.Equal(new IndexCheck(1, 0, 0, 0), await shop.States.CheckIndexAsync<Order>("code"));
    }

    [Fact]
    public async Task A_function_that_changes_with_a_setting_is_noticed_by_its_results()
    {
        await using OrderApplication shop = await StartWithOrderAsync(WithPrefix(["x"]));

        await shop.AddSiloAsync(WithPrefix(["y"]));

        await shop.StatusAsync("code", status => status.Obstacle?.Contains("gives other values", StringComparison.Ordinal) == true);
        await shop.StopOldestSiloAsync();
        Assert.Equal("first", await shop.FindAsync("code", "ya"));

        static Action<LatticeGrainStorageOptions> WithPrefix(string[] settings) =>
            o => o.Index<Order>("code", order => settings[0] + order.Code);
    }

    [Fact]
    public async Task An_index_is_replaced_in_steps_while_lookups_continue_and_then_its_records_are_deleted()
    {
        await using OrderApplication shop = await StartWithOrderAsync(ByCode, new Layouts.FastTime());

        await RollAsync((Action<LatticeGrainStorageOptions>)ByCode + ByUpperCode, "code", "a");
        await shop.StatusAsync("upper", status => status.IsComplete);
        await RollAsync(ByUpperCode, "upper", "A");

        await Eventually.HoldsAsync(
            () => _lattice.ScanPrefixAsync($"{shop.Service}/unique-indexes/orders/Order/code/").CountAsync().AsTask(),
            records => records == 0,
            OrderApplication.Timeout,
            "the old index is deleted"
        );

        async Task RollAsync(Action<LatticeGrainStorageOptions> version, string index, string value)
        {
            await shop.AddSiloAsync(version);
            foreach (LatticeGrainStates states in shop.Cluster.Silos.Select(shop.StatesOf))
            {
                Assert.Equal("first", await KeysAsync(states.FindAsync<Order>(index, value)));
            }

            await Assert.AllAsync(Enumerable.Range(0, 10), n =>
                Assert.ThrowsAsync<OrleansException>(() => shop[$"{index}{n}"].SetAsync(new Order { Code = "a" }))
            );
            await shop.StopOldestSiloAsync();
            Assert.Equal("first", await KeysAsync(shop.States.FindAsync<Order>(index, value)));
        }
    }

    [Fact]
    public async Task An_index_is_incomplete_while_another_Orleans_cluster_writes_without_it()
    {
        await using OrderApplication green = await StartWithOrderAsync(ByCode);
        await using (OrderApplication blue = await StartAsync(_lattice, _ => { }, service: green.Service))
        {
            await blue["second"].SetAsync(new Order { Code = "b" });
            await Assert.ThrowsAsync<IndexIncompleteException>(() => KeysAsync(green.States.FindAsync<Order>("code", "b")));
        }

        // Its silo is killed, so its announcement has to expire.
        _time.Pass(TimeSpan.FromMinutes(1));

        Assert.Equal("second", await green.FindAsync("code", "b"));
    }

    [Fact]
    public async Task An_index_is_incomplete_after_a_check_has_found_two_owners()
    {
        await using OrderApplication shop = await StartWithOrderAsync(ByCode);
        await _lattice.PutAsync($"{shop.Service}/state/order/order/second", """{"Code":"a"}""");

        Assert.Equal(1, (await shop.States.CheckIndexAsync<Order>("code")).Duplicates);

        await Assert.ThrowsAsync<IndexIncompleteException>(() => KeysAsync(shop.States.FindAsync<Order>("code", "a")));
    }

    [Fact]
    public async Task An_index_that_another_Orleans_cluster_adds_is_built_only_when_this_one_has_stopped()
    {
        await using OrderApplication blue = await StartAsync(_lattice, _ => { });
        await blue["early"].SetAsync(new Order { Code = "a" });
        await using OrderApplication green = await StartAsync(_lattice, ByCode, service: blue.Service);

        await Assert.ThrowsAsync<IndexIncompleteException>(() => KeysAsync(green.States.FindAsync<Order>("code", "a")));
        await blue["late"].SetAsync(new Order { Code = "b" });
        await blue.Cluster.StopAllSilosAsync();

        Assert.Equal("late", await green.FindAsync("code", "b"));
    }

    [Fact]
    public async Task A_unique_value_of_a_removed_grain_class_is_free_when_its_state_is_deleted()
    {
        await using OrderApplication shop = await StartWithOrderAsync(ByCode);
        byte[] entry = Encoding.UTF8.GetBytes($"{shop.Service}/unique-indexes/orders/Order/code/entries/{{b\0}}");
        await _lattice.ExecuteAsync(new Command([], [Operation.Put(entry, "order/removed/1"u8.ToArray())]) { KeepsIndexes = true });

        await shop["heir"].SetAsync(new Order { Code = "b" });

        Assert.Equal("heir", await shop.FindAsync("code", "b"));
    }

    [Fact]
    public async Task A_state_whose_key_has_a_hash_in_place_of_its_grain_is_an_obstacle_until_it_has_an_entry()
    {
        await using OrderApplication shop = await StartAsync(_lattice, _ => { });
        string key = new('k', 1100);
        await shop[key].SetAsync(new Order { Code = "a" });

        await shop.ReplaceSiloAsync(ByCode);

        await shop.StatusAsync("code", status => status.Obstacle?.Contains("is too long", StringComparison.Ordinal) == true);
        await shop[key].SetAsync(new Order { Code = "b" });
        Assert.Equal(key, await shop.FindAsync("code", "b"));
        ScannedRecord state = await _lattice.ScanPrefixAsync($"{shop.Service}/state/").SingleAsync();
        var direct = new Command([], [Operation.Put(state.Key, state.Record.Value)]);
        Assert.True(IndexedStates.NeedsCheck(direct));
        await Assert.ThrowsAsync<LatticeRequestException>(() => IndexedStates.CheckAsync(_lattice, direct, CancellationToken.None));
    }

    private static void ByCode(LatticeGrainStorageOptions options) => options.Index<Order>("code", order => order.Code, unique: true);

    private static void ByUpperCode(LatticeGrainStorageOptions options) =>
        options.Index<Order>("upper", order => order.Code?.ToUpperInvariant(), unique: true);

    private async Task<OrderApplication> StartWithOrderAsync(Action<LatticeGrainStorageOptions> version, TimeProvider? time = null)
    {
        OrderApplication shop = await StartAsync(_lattice, version, time: time);
        await shop.StatusAsync("code", status => status.IsComplete);
        await shop["first"].SetAsync(new Order { Code = "a" });
        return shop;
    }
}
