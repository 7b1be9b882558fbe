using Lattice.Orleans.Connections;
using Microsoft.Extensions.DependencyInjection;
using Orleans.EventSourcing.LogStorage;
using Orleans.EventSourcing.StateStorage;
using Orleans.Persistence;
using Orleans.Serialization;
using Orleans.Storage;
using Orleans.Streams;
using Orleans.TestingHost;

namespace Lattice.Orleans.Tests.Moves;

/// <summary>An application moves from PostgreSQL or Redis to Lattice.</summary>
[Collection(LatticeCluster.Name)]
[Full(Part.Applications)]
public sealed class MoveStorageTests(LatticeFixture lattice) : IAsyncLifetime
{
    private static readonly string[] Storages = ["Default", "carts", "wallets", "PubSubStore"];

    private readonly string _service = LatticeFixture.NewService();
    private FormerDatabase _former = null!;
    private TestCluster? _running;

    private IClusterClient Grains => _running!.Client;

    private IServiceProvider Silo => _running!.GetSiloServiceProvider();

    private LatticeMove Move => Silo.GetRequiredService<LatticeMove>();

    private LatticeGrainStates Carts => Silo.GetRequiredKeyedService<LatticeGrainStates>("carts");

    private IReminderTable Reminders => Silo.GetRequiredService<IReminderTable>();

    public Task InitializeAsync() => Task.CompletedTask;

    public async Task DisposeAsync()
    {
        await StopAsync();
        await (_former?.DisposeAsync() ?? ValueTask.CompletedTask);
    }

    [Fact]
    public async Task States_are_copied_when_their_grains_are_used()
    {
        await BeginAsync(FormerDatabase.PostgreSql);
        await Cart("1").PutAsync("milk");
        await Cart("2").PutAsync("tea");

        await DeployMovingAsync(options => options.DeleteStateOnClear = true);
        Assert.Equal(["milk", "tea", ""], await ItemsAsync("1", "2", "3"));
        await Cart("1").PutAsync("coffee");
        await Cart("2").ClearAsync();

        // The former storage still has the old states.
        await DeployMovingAsync();
        Assert.Equal(["coffee", ""], await ItemsAsync("1", "2"));
        AssertCanBeSwitchedOff(await Move.CompareAsync(_former.Store(row => row.Candidates[0])), states: 2);
    }

    [Theory]
    [InlineData(FormerDatabase.PostgreSql)]
    [InlineData(FormerDatabase.Redis)]
    public async Task All_states_are_copied_and_no_key_is_guessed(string kind)
    {
        string[] texts = ["alice", "a/cart", Guid.NewGuid().ToString()];
        string[] numbers = ["42", "1F", "0", "2A+text", "02134", "ada", "ed+shop@example.org", Guid.NewGuid().ToString("N")];
        string[] keys = [.. texts, .. numbers];
        await BeginAsync(kind);
        await Task.WhenAll(keys.Append("cleared").Select(key => Cart(key).PutAsync(key)));
        await Cart("cleared").ClearAsync();
        await DeployMovingAsync();
        await Cart("alice").PutAsync("newer");
        await Cart("ada").GetAsync();

        int ambiguous = kind == FormerDatabase.Redis ? 0 : numbers.Length;
        Assert.Equal(new CopiedStates(keys.Length - ambiguous, ambiguous), await _former.CopyAsync(Carts));
        IGrainStorageSerializer json = Silo.GetRequiredService<IGrainStorageSerializer>();
        FormerStore store = _former.Store(row => Cart(json.Deserialize<Cart>(row.Payload)!.Item).GetGrainId());
        await Move.CopyAsync(store);

        AssertCanBeSwitchedOff(await Move.CompareAsync(store), keys.Length);
        Assert.Equal(
            keys.Order(StringComparer.Ordinal).Select(key => (key, key == "alice" ? "newer" : key)),
            await Carts.ListAsync<Cart>().Select(cart => (cart.Grain.Key.ToString(), cart.State.Item)).ToListAsync()
        );
    }

    [Theory]
    [InlineData(FormerDatabase.PostgreSql)]
    [InlineData(FormerDatabase.Redis)]
    public async Task Subscriptions_logs_transactional_states_and_classes_with_one_state_name_are_moved(string kind)
    {
        await BeginAsync(kind);
        await Grains.GetGrain<IReaderGrain>("reader").SetAsync("old");
        await Grains.GetGrain<IReaderGrain>("reader").SubscribeAsync();
        await Grains.GetGrain<IDraftGrain>("draft").SetAsync("letter");
        await Grains.GetGrain<ILedgerGrain>("ledger").AddAsync(new Cart { Reminders = 1 }, new Cart { Reminders = 2 });
        await Grains.GetGrain<IWalletGrain>("wallet").PayAsync("milk");

        await DeployMovingAsync();
        Assert.Equal(5, (await Move.CompareAsync(_former.Store())).Differences);
        AssertCanBeSwitchedOff(await Move.CopyAsync(_former.Store()), states: 5);
        await DeployAsync(silo => AddLattice(silo.UseLatticeReminderService(), _ => { }));

        IReaderGrain reader = Grains.GetGrain<IReaderGrain>("reader");
        Assert.Equal(("old", "letter"), (await reader.GetAsync(), await Grains.GetGrain<IDraftGrain>("draft").GetAsync()));
        Assert.Equal("milk, tea", await Grains.GetGrain<IWalletGrain>("wallet").PayAsync(", tea"));
        await Grains.GetStreamProvider("events").GetStream<string>("news", "all").OnNextAsync("new");
        await Eventually.HoldsAsync(reader.GetAsync, text => text == "new", OrderApplication.Timeout, "the event arrives");

        ILedgerGrain ledger = Grains.GetGrain<ILedgerGrain>("ledger");
        await ledger.AddAsync(new Cart { Reminders = 3 });
        Assert.Equal(Enumerable.Range(1, 3), await ledger.EventsAsync(0, 3));
        await ledger.ClearAsync();
        await _running!.DeactivateAsync(ledger);
        Assert.Equal((0, 0), await ledger.GetAsync());
    }

    [Theory]
    [InlineData(FormerDatabase.PostgreSql)]
    [InlineData(FormerDatabase.Redis)]
    public async Task A_reminder_is_copied_once(string kind)
    {
        await BeginAsync(kind);
        GrainId grain = Cart("ann").GetGrainId();
        (DateTime due, TimeSpan period) = (DateTime.UtcNow.Date.AddDays(2), TimeSpan.FromDays(1));
        await Reminders.UpsertRow(
            new ReminderEntry
            {
                GrainId = grain,
                ReminderName = "renew",
                StartAt = due,
                Period = period,
            }
        );

        await DeployAsync(silo => AddLattice(silo.UseLatticeReminderService(), _ => { }));
        Assert.Matches("has reminders that are not in Lattice", Assert.Single((await Move.CompareAsync(_former.Store())).Details));

        await DeployMovingAsync();
        ReminderEntry copy = (await Reminders.ReadRow(grain, "renew"))!;
        Assert.Equal((due, period), (copy.StartAt, copy.Period));
        await Reminders.RemoveRow(grain, "renew", copy.ETag!);

        await DeployMovingAsync();
        Assert.Null(await Reminders.ReadRow(grain, "renew"));
        AssertCanBeSwitchedOff(await Move.CompareAsync(_former.Store()), states: 0);
        Assert.False((await Move.CompareAsync(FormerStore.Redis(AsyncEnumerable.Empty<string>()))).CanBeSwitchedOff);
    }

    [Theory]
    [InlineData(FormerDatabase.PostgreSql)]
    [InlineData(FormerDatabase.Redis)]
    public async Task The_comparison_names_what_the_old_version_has_changed_after_the_copy(string kind)
    {
        await BeginAsync(kind);
        await Task.WhenAll(Cart("changed").PutAsync("milk"), Cart("cleared").PutAsync("tea"), Cart("kept").PutAsync("salt"));
        await DeployMovingAsync();
        await Move.CopyAsync(_former.Store());

        await DeployOldAsync();
        await Task.WhenAll(Cart("changed").PutAsync("coffee"), Cart("cleared").ClearAsync(), Cart("new").PutAsync("rice"));
        await DeployMovingAsync();

        MoveReport report = await Move.CompareAsync(_former.Store());
        Assert.Equal((1, 3, false), (report.States, report.Differences, report.CanBeSwitchedOff));
        Assert.All(["changed has changed", "cleared has changed", "new is not in Lattice"], text => Assert.Matches(text, $"{report}"));
    }

    [Theory]
    [InlineData(true, "secret/ann has lost fields")]
    [InlineData(false, "secret/ann .*does not give Secret.Text")]
    public async Task The_comparison_names_a_state_whose_fields_the_new_serializer_loses(bool allowsLoss, string expected)
    {
        await BeginAsync(FormerDatabase.Redis);
        await DeployAsync(silo => AddBinaryStorage(silo, "Default"));
        await Grains.GetGrain<ISecretGrain>("ann").SetAsync("kept");

        await DeployAsync(silo =>
            AddBinaryStorage(silo.UseSystemTextJsonGrainStorageSerializer(), "former")
                .AddLatticeGrainStorageAsDefault(o => (o.MoveFrom, o.AllowLossyWrites) = ("former", allowsLoss))
        );

        Assert.Matches(expected, Assert.Single((await Move.CopyAsync(_former.Store())).Details));

        ISiloBuilder AddBinaryStorage(ISiloBuilder silo, string name)
        {
            silo.Services.AddOptions<RedisStorageOptions>(name)
                .Configure<Serializer>((o, binary) => o.GrainStorageSerializer = new OrleansGrainStorageSerializer(binary));
            return _former.AddStorage(silo.AddLatticeGrainStorage("PubSubStore"), name);
        }
    }

    [Fact]
    public async Task The_comparison_names_a_state_that_the_former_provider_does_not_find()
    {
        await BeginAsync(FormerDatabase.Redis);
        await DeployMovingAsync();
        string[] ofOtherDatabase = [$"{_service}/state/cart/ann/cart", "session:7"];

        MoveReport report = await Move.CopyAsync(FormerStore.Redis(ofOtherDatabase.ToAsyncEnumerable()));

        Assert.Matches("cart/ann is not found by the provider", Assert.Single(report.Details));
        Assert.Equal(1, report.OtherRecords);
    }

    [Fact]
    public async Task The_comparison_names_a_journal_that_began_without_its_log()
    {
        await BeginAsync(FormerDatabase.Redis);
        await Task.WhenAll(RaiseAsync("early"), RaiseAsync("late"));
        await DeployAsync(silo => AddLattice(silo, _ => { }));
        await RaiseAsync("early");
        await DeployMovingAsync();
        await RaiseAsync("late");

        Assert.Matches("ledger/early is a log with events", Assert.Single((await Move.CopyAsync(_former.Store())).Details));

        Task RaiseAsync(string key) => Grains.GetGrain<ILedgerGrain>(key).AddAsync(new Cart());
    }

    [Fact]
    public async Task A_silo_warns_of_events_that_LogStorage_has_stored_in_another_storage_after_the_switch()
    {
        await BeginAsync(FormerDatabase.Redis);
        await RaiseAsync();
        await DeployAsync(WithJournals);
        Assert.Equal(1, (await Grains.GetGrain<ILedgerGrain>("ann").GetAsync()).Version);
        await DeployOldAsync();
        await RaiseAsync();

        await DeployAsync(WithJournals);
        await RaiseAsync();

        SiloWarnings warnings = Silo.GetRequiredService<SiloWarnings>();
        await Eventually.HoldsAsync(() => warnings.Texts is not null, OrderApplication.Timeout, "the silo warns");
        Assert.Contains(
            "ledger/ann began with 1 events, and its log of LogStorage has 2",
            Assert.Single(warnings.Texts!),
            StringComparison.Ordinal
        );

        Task RaiseAsync() => Grains.GetGrain<ILedgerGrain>("ann").AddAsync(new Cart());

        void WithJournals(ISiloBuilder silo) =>
            Array.ForEach(Storages, name =>
                _former.AddStorage(name == "Default" ? silo.AddLatticeLogConsistencyProvider("ledgers") : silo, name)
            );
    }

    [Fact]
    public async Task A_journal_follows_a_log_that_has_changed_after_a_return_and_other_providers_cannot_hide_its_own_events()
    {
        await DeployAsync(WithLogStorage);
        await Ledger().AddAsync(new Cart { Reminders = 1 }, new Cart { Reminders = 2 });
        await DeployAsync(silo => AddLattice(silo, _ => { }));
        Assert.Equal(2, (await Ledger().GetAsync()).Version);
        await DeployAsync(WithLogStorage);
        await Ledger().ClearAsync();
        await Ledger().AddAsync(new Cart { Reminders = 3 });

        await DeployAsync(silo => AddLattice(silo, _ => { }));
        await Ledger().AddAsync(new Cart { Reminders = 4 });

        int[] events = await Ledger().EventsAsync(0, 2);
        Assert.Equal([3, 4], events);
        Assert.Contains(
            "its log of LogStorage lacks",
            await RefusalAsync(new LogStateWithMetaDataAndETag<Cart>()),
            StringComparison.Ordinal
        );
        Assert.Contains(
            "its state of StateStorage lacks",
            await RefusalAsync(new GrainStateWithMetaDataAndETag<Cart>()),
            StringComparison.Ordinal
        );

        ILedgerGrain Ledger() => Grains.GetGrain<ILedgerGrain>("ann");

        async Task<string> RefusalAsync<T>(IGrainState<T> state) =>
            (
                await Assert.ThrowsAsync<InvalidOperationException>(() =>
                    Silo.GetRequiredKeyedService<IGrainStorage>("Default")
                        .ReadStateAsync(typeof(LedgerGrain).FullName!, GrainId.Create("ledger", "ann"), state)
                )
            ).Message;
    }

    [Fact]
    public async Task A_move_is_unfinished_from_its_first_copy_until_a_comparison_finds_every_state()
    {
        await BeginAsync(FormerDatabase.Redis);
        await Cart("ann").PutAsync("milk");
        await DeployMovingAsync();
        await Move.CopyAsync(FormerStore.Redis(AsyncEnumerable.Empty<string>()));
        await AssertRefusedAsync("ann");

        await DeployMovingAsync();
        await ItemsAsync("ann");
        AssertCanBeSwitchedOff(await Move.CompareAsync(_former.Store()), states: 1);
        await DeployAsync(silo => AddLattice(silo, _ => { }));
        Assert.Equal(["milk", ""], await ItemsAsync("ann", "new"));

        await DeployOldAsync();
        await Cart("bob").PutAsync("tea");
        await DeployMovingAsync();
        await ItemsAsync("joe");
        Assert.False((await Move.CompareAsync(_former.Store())).CanBeSwitchedOff);
        await AssertRefusedAsync("bob");

        async Task AssertRefusedAsync(string key)
        {
            await DeployAsync(silo => AddLattice(silo, _ => { }));
            Exception refused = await Assert.ThrowsAnyAsync<Exception>(() => ItemsAsync(key));
            Assert.Contains("may still be in the storage 'former'", $"{refused}", StringComparison.Ordinal);
        }
    }

    [Fact]
    public async Task A_silo_warns_of_a_grain_that_begins_empty_although_it_has_a_log()
    {
        await DeployAsync(WithLogStorage);
        await Grains.GetGrain<ILedgerGrain>("ann").AddAsync(new Cart());
        await DeployAsync(silo =>
        {
            silo.AddLatticeLogConsistencyProvider("ledgers", options => options.ContinueLogStorage = false);
            Array.ForEach(Storages, name => silo.AddLatticeGrainStorage(name));
        });

        Assert.Equal(0, (await Grains.GetGrain<ILedgerGrain>("new").GetAsync()).Version);
        Assert.Equal(0, (await Grains.GetGrain<ILedgerGrain>("ann").GetAsync()).Version);

        SiloWarnings warnings = Silo.GetRequiredService<SiloWarnings>();
        await Eventually.HoldsAsync(() => warnings.Texts is not null, OrderApplication.Timeout, "the silo warns");
        Assert.Contains("ledger/ann has begun empty, without the 1 events", Assert.Single(warnings.Texts!), StringComparison.Ordinal);
    }

    [Fact]
    public async Task Without_MoveFrom_a_state_that_was_not_copied_is_refused_until_a_copy_has_finished()
    {
        await BeginAsync(FormerDatabase.Redis);
        await Task.WhenAll(Cart("ann").PutAsync("milk"), Cart("bob").PutAsync("tea"));
        await DeployMovingAsync();
        Assert.Equal(["milk"], await ItemsAsync("ann"));

        await DeployAsync(silo => AddLattice(silo, _ => { }));

        Assert.Equal(["milk"], await ItemsAsync("ann"));
        Exception refused = await Assert.ThrowsAnyAsync<Exception>(() => ItemsAsync("bob"));
        Assert.Contains("may still be in the storage 'former'", $"{refused}", StringComparison.Ordinal);
        await DeployMovingAsync();
        await Move.CopyAsync(_former.Store());
        await DeployAsync(silo => AddLattice(silo, _ => { }));
        Assert.Equal(["tea", ""], await ItemsAsync("bob", "joe"));
    }

    [Fact]
    public async Task The_comparison_names_what_the_old_version_has_deleted_after_the_copy()
    {
        await BeginAsync(FormerDatabase.Redis);
        await Cart("ann").PutAsync("milk");
        var reminder = new ReminderEntry
        {
            GrainId = Cart("ann").GetGrainId(),
            ReminderName = "renew",
            StartAt = DateTime.UtcNow.AddDays(2),
            Period = TimeSpan.FromDays(1),
        };
        string etag = (await Reminders.UpsertRow(reminder))!;
        await DeployMovingAsync();
        await Move.CopyAsync(_former.Store());

        await DeployAsync(silo =>
            _former
                .AddStorage(_former.AddReminders(silo), "carts")
                .AddLatticeGrainStorage("PubSubStore")
                .Services.Configure<RedisStorageOptions>("carts", o => o.DeleteStateOnClear = true)
        );
        await Task.WhenAll(Cart("ann").ClearAsync(), Reminders.RemoveRow(reminder.GrainId, reminder.ReminderName, etag));
        await DeployMovingAsync();

        Assert.Matches("cart/ann has changed.*\n.*cart/ann was removed", $"{await Move.CompareAsync(_former.Store())}");
    }

    [Fact]
    public async Task An_index_is_incomplete_during_the_move_and_locks_no_grain_out()
    {
        await BeginAsync(FormerDatabase.Redis);
        await Task.WhenAll(
            Cart("ann").PutAsync("milk"),
            Cart("bob").PutAsync("milk"),
            Cart("eve").PutAsync("tea"),
            Cart("joe").PutAsync("")
        );

        await DeployMovingAsync(options => options.Index<Cart>("initial", cart => cart.Item[..1], unique: true));

        Assert.Equal(["milk", "milk", ""], await ItemsAsync("ann", "bob", "joe"));
        await StatusAsync(status => status.Obstacle?.Contains("MoveFrom", StringComparison.Ordinal) == true);
        Exception undecided = await Assert.ThrowsAsync<OrleansException>(() => Cart("kim").PutAsync("tofu"));
        Assert.IsType<IndexIncompleteException>(undecided.InnerException);
        await Move.CopyAsync(_former.Store());
        await StatusAsync(status => status.Obstacle?.Contains("the same value", StringComparison.Ordinal) == true);
        await Task.WhenAll(Cart("bob").PutAsync("salt"), Cart("joe").PutAsync("rice"));
        await StatusAsync(status => status.IsComplete);
        Assert.Equal(["milk", "rice", "salt", "tea"], await Carts.FindRangeAsync<Cart>("initial").Select(c => c.State.Item).ToListAsync());

        Task StatusAsync(Func<IndexStatus, bool> isExpected) =>
            Eventually.HoldsAsync(() => Carts.GetIndexStatusAsync<Cart>("initial"), isExpected, OrderApplication.Timeout, "the status");
    }

    private static void AssertCanBeSwitchedOff(MoveReport report, int states) =>
        Assert.True(report.CanBeSwitchedOff && report.States == states, $"{report}");

    private static void AddLattice(ISiloBuilder silo, Action<LatticeGrainStorageOptions> configure)
    {
        silo.AddLatticeLogConsistencyProvider("ledgers");
        Array.ForEach(Storages, name => silo.AddLatticeGrainStorage(name, configure));
    }

    private static void WithLogStorage(ISiloBuilder silo)
    {
        silo.AddLogStorageBasedLogConsistencyProvider("ledgers");
        Array.ForEach(Storages, name => silo.AddLatticeGrainStorage(name));
    }

    private ICartGrain Cart(string key) => Grains.GetGrain<ICartGrain>(key);

    private async Task<List<string>> ItemsAsync(params string[] keys) =>
        [.. await Task.WhenAll(keys.Select(async key => (await Cart(key).GetAsync()).Item))];

    private async Task BeginAsync(string kind)
    {
        _former = await FormerDatabase.StartAsync(kind);
        await DeployOldAsync();
    }

    private Task DeployOldAsync() =>
        DeployAsync(silo =>
        {
            _former.AddReminders(silo).AddLogStorageBasedLogConsistencyProvider("ledgers");
            Array.ForEach(Storages, name => _former.AddStorage(silo, name));
        });

    private Task DeployMovingAsync(Action<LatticeGrainStorageOptions>? carts = null) =>
        DeployAsync(silo =>
        {
            _former.AddReminders(silo).UseLatticeReminderService(options => options.MoveFromFormerTable = true);
            AddLattice(_former.AddStorage(silo, "former"), options => options.MoveFrom = "former");
            silo.AddLatticeGrainStorage("carts", carts);
        });

    private async Task DeployAsync(Action<ISiloBuilder> addProviders)
    {
        await StopAsync();
        _running = await TestSilos.StartAsync(
            lattice.Client,
            _service,
            silo => addProviders(silo.AddLatticeGrainDirectory("durable").UseTransactions().AddLatticeStreams("events")),
            client => client.UseTransactions().AddLatticeStreams("events")
        );
    }

    private async Task StopAsync()
    {
        if (_running is not null)
        {
            await _running.StopAllSilosAsync();
            await _running.DisposeAsync();
        }
    }
}
