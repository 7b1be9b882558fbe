using Lattice.Grains.Requests;
using Orleans.EventSourcing;
using Orleans.Providers;
using Orleans.Storage;
using Orleans.TestingHost;

namespace Lattice.Orleans.Tests;

[Alias("test.ledger-grain")]
public interface ILedgerGrain : IGrainWithStringKey
{
    [Alias("add")]
    Task AddAsync(params Cart[] events);

    [Alias("try-add")]
    Task<bool> TryAddAsync(Cart next);

    /// <summary>Returns the version and the sum of the events' numbers.</summary>
    [Alias("get")]
    Task<(int Version, int Sum)> GetAsync();

    [Alias("events")]
    Task<int[]> EventsAsync(int first, int last);

    [Alias("clear")]
    Task ClearAsync();
}

[LogConsistencyProvider(ProviderName = "ledgers")]
internal sealed class LedgerGrain : JournaledGrain<Cart, Cart>, ILedgerGrain
{
    public Task AddAsync(params Cart[] events)
    {
        RaiseEvents(events);
        return ConfirmEvents();
    }

    public Task<bool> TryAddAsync(Cart next) => RaiseConditionalEvent(next);

    public Task<(int Version, int Sum)> GetAsync() => Task.FromResult((Version, State.Reminders));

    public async Task<int[]> EventsAsync(int first, int last) => [.. (await RetrieveConfirmedEvents(first, last)).Select(e => e.Reminders)];

    public Task ClearAsync() => ClearLogAsync();

    protected override void TransitionState(Cart state, Cart @event) => state.Reminders += @event.Reminders;
}

[Collection(LatticeCluster.Name)]
[Full(Part.Applications)]
public sealed class JournalTests(LatticeFixture lattice)
{
    private readonly string _service = LatticeFixture.NewService();

    [Fact]
    public async Task An_activation_reads_the_snapshot_and_the_later_events_and_all_events_can_be_retrieved()
    {
        await using TestCluster application = await StartAsync();
        ILedgerGrain ledger = application.Client.GetGrain<ILedgerGrain>("{a}/b");
        await Assert.AllAsync(Enumerable.Range(1, 27).Chunk(3), numbers => ledger.AddAsync([.. numbers.Select(n => Event(n))]));

        await application.DeactivateAsync(ledger);

        Assert.Equal((27, 378), await ledger.GetAsync());
        Assert.Equal(Enumerable.Range(5, 19), await ledger.EventsAsync(4, 23));

        // The snapshot of version 24 makes the first events unnecessary, but they are not skipped silently.
        await lattice.Client.DeleteAsync(
            (await RecordsAsync()).Single(r => r.KeyText.EndsWith("/0000000006", StringComparison.Ordinal)).Key
        );
        await application.DeactivateAsync(ledger);
        Assert.Equal((27, 378), await ledger.GetAsync());
        Assert.Contains(
            "event 4 ",
            (await Assert.ThrowsAsync<InvalidOperationException>(() => ledger.EventsAsync(0, 27))).Message,
            StringComparison.Ordinal
        );
    }

    [Fact]
    public async Task Two_activations_lose_no_event_and_a_conditional_one_fails_on_the_one_that_is_behind()
    {
        await using TestCluster one = await StartAsync(),
            other = await StartAsync();
        ILedgerGrain[] ledgers = [one.Client.GetGrain<ILedgerGrain>("a"), other.Client.GetGrain<ILedgerGrain>("a")];

        await Task.WhenAll(Enumerable.Range(1, 60).Select(n => ledgers[n % 2].AddAsync(Event(n))));
        await ledgers[0].AddAsync(Event(0));

        Assert.False(await ledgers[1].TryAddAsync(Event(1000)));
        Assert.Equal((61, 1830), await ledgers[1].GetAsync());
        await ledgers[0].ClearAsync();
        await ledgers[1].AddAsync(Event(5));
        Assert.Equal((1, 5), await ledgers[1].GetAsync());
    }

    [Fact]
    public async Task A_journal_grows_beyond_the_size_of_a_state_and_a_clear_removes_it()
    {
        await using TestCluster application = await StartAsync();
        ILedgerGrain ledger = application.Client.GetGrain<ILedgerGrain>("a");

        await ledger.AddAsync([.. Enumerable.Range(1, 8).Select(n => Event(n, bytes: 1_200_000))]);
        await application.DeactivateAsync(ledger);

        Assert.Equal((8, 36), await ledger.GetAsync());
        await ledger.ClearAsync();
        Assert.Equal((0, 0), await ledger.GetAsync());
        Assert.Empty(await lattice.Client.ScanPrefixAsync($"{_service}/state-parts/").ToListAsync());
        Assert.EndsWith("/head", Assert.Single(await RecordsAsync()).KeyText, StringComparison.Ordinal);
    }

    [Fact]
    public async Task An_event_that_cannot_be_stored_is_rejected_with_those_beside_it_and_the_grain_goes_on()
    {
        await using TestCluster application = await StartAsync();
        ILedgerGrain ledger = application.Client.GetGrain<ILedgerGrain>("a");
        Cart large = Event(100, bytes: 4_100_000);

        ArgumentException rejected = await Assert.ThrowsAsync<ArgumentException>(() => ledger.AddAsync(Event(10), large));
        await Assert.ThrowsAsync<ArgumentException>(() => ledger.TryAddAsync(large));
        await ledger.AddAsync(Event(1, bytes: 4_099_000));

        Assert.Contains("the limit is 4100000", rejected.Message, StringComparison.Ordinal);
        Assert.Equal((1, 1), await ledger.GetAsync());
    }

    [Fact]
    public async Task An_event_that_the_serializer_would_not_read_again_is_rejected()
    {
        await using TestCluster application = await TestSilos.StartAsync(lattice.Client, _service, silo =>
            silo.AddLatticeLogConsistencyProvider("ledgers", o => o.GrainStorageSerializer = new WriteOnlySerializer())
        );
        ILedgerGrain ledger = application.Client.GetGrain<ILedgerGrain>("a");

        await Assert.ThrowsAsync<NotSupportedException>(() => ledger.AddAsync(Event(1)));

        Assert.Equal((0, 0), await ledger.GetAsync());
        Assert.Empty(await RecordsAsync());
    }

    private static Cart Event(int number, int bytes = 0) => new() { Reminders = number, Item = new string('x', bytes) };

    private async Task<List<ScannedRecord>> RecordsAsync() => await lattice.Client.ScanPrefixAsync($"{_service}/journals/").ToListAsync();

    private Task<TestCluster> StartAsync() =>
        TestSilos.StartAsync(lattice.Client, _service, silo =>
            silo.AddLatticeLogConsistencyProvider("ledgers", o => o.SnapshotInterval = 10)
        );

    private sealed class WriteOnlySerializer : IGrainStorageSerializer
    {
        public BinaryData Serialize<T>(T? input) => BinaryData.FromObjectAsJson(input);

        public T Deserialize<T>(BinaryData input) => throw new NotSupportedException();
    }
}
