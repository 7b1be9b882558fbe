using Lattice.Grains.Requests;
using Microsoft.Extensions.DependencyInjection;
using Orleans.Storage;
using Orleans.TestingHost;

namespace Lattice.Orleans.Tests.Consistency;

/// <summary>A silo whose client can refuse keys, and whose serializer can refuse states.</summary>
public sealed class RefusedApplication : IAsyncLifetime
{
    internal RefusingClient Lattice { get; } = RefusingClient.Create();

    internal TestCluster Cluster { get; private set; } = null!;

    public async Task InitializeAsync() =>
        Cluster = await TestSilos.StartAsync(
            Lattice.Client,
            "refused",
            silo =>
            {
                silo.UseTransactions().AddLatticeTransactionalStateStorage("purses").AddLatticeLogConsistencyProvider("ledgers");
                silo.AddLatticeGrainStorage("carts").AddLatticeGrainDirectory("durable").UseLatticeReminderService();
                silo.Services.PostConfigure<LatticeTransactionalStateStorageOptions>("purses", o =>
                    o.GrainStorageSerializer = new PickySerializer(o.GrainStorageSerializer)
                );
            },
            client => client.UseTransactions()
        );

    public async Task DisposeAsync() => await Cluster.DisposeAsync();

    private sealed class PickySerializer(IGrainStorageSerializer real) : IGrainStorageSerializer
    {
        public BinaryData Serialize<T>(T? input)
        {
            BinaryData bytes = real.Serialize(input);
            return bytes.ToString().Contains("undeclared", StringComparison.Ordinal)
                ? throw new InvalidOperationException("Declare the change of the class.")
                : bytes;
        }

        public T Deserialize<T>(BinaryData input) => real.Deserialize<T>(input)!;
    }
}

/// <summary>A failure that no retry overcomes reaches the caller with its own message, not as a timeout.</summary>
public sealed class PermanentFailureTests(RefusedApplication application) : IClassFixture<RefusedApplication>, IDisposable
{
    // Below the 20 s of Orleans' transactions and the 30 s of its calls.
    private static readonly TimeSpan Deadline = TimeSpan.FromSeconds(15);

    private readonly RefusingClient _lattice = application.Lattice;
    private readonly string _key = Guid.NewGuid().ToString("N");

    private ILedgerGrain Ledger => application.Cluster.Client.GetGrain<ILedgerGrain>(_key);

    private IDiaryGrain Diary => application.Cluster.Client.GetGrain<IDiaryGrain>(_key);

    private IPurseGrain Purse => application.Cluster.Client.GetGrain<IPurseGrain>(_key);

    private IPurseGrain Giver => application.Cluster.Client.GetGrain<IPurseGrain>($"giver-{_key[..8]}");

    public void Dispose() => _lattice.Refused = null;

    [Theory]
    [InlineData(null, "The event 1 of the grain", "is missing")]
    [InlineData("{ not json", "The event 1 of the grain", "cannot be read")]
    public async Task A_journal_with_a_damaged_event_names_it(string? damaged, string subject, string reason)
    {
        await Ledger.AddAsync(new Cart());
        await application.Cluster.DeactivateAsync(Ledger);
        ScannedRecord first = (await RecordsAsync()).Single(found => found.KeyText.EndsWith("/0000000001", StringComparison.Ordinal));
        await (damaged is null ? (Task)_lattice.Real.DeleteAsync(first.Key) : _lattice.Real.PutAsync(first.KeyText, damaged));

        await AssertFailsAsync(Ledger.GetAsync(), subject, reason);
    }

    [Fact]
    public async Task A_journal_without_its_grant_does_not_activate()
    {
        Refuse("/journals/", allowsReads: false);

        await AssertFailsAsync(Ledger.GetAsync(), RefusingClient.Reason);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task A_refused_event_is_not_stored_later_and_the_grain_works_after_the_correction(bool isConditional)
    {
        await Ledger.AddAsync(new Cart { Reminders = 1 });
        Refuse(_key);

        var refused = new Cart { Reminders = 10 };
        await AssertFailsAsync(isConditional ? Ledger.TryAddAsync(refused) : Ledger.AddAsync(refused), RefusingClient.Reason);
        _lattice.Refused = null;

        await Eventually.HoldsAsync(TryAddAsync, isAdded => isAdded, Deadline, "the next activation stores events");
        Assert.Equal((2, 101), await Ledger.GetAsync());

        async Task<bool> TryAddAsync() => await Record.ExceptionAsync(() => Ledger.AddAsync(new Cart { Reminders = 100 })) is null;
    }

    [Fact]
    public async Task An_event_for_which_no_caller_waits_is_kept_until_it_can_be_stored()
    {
        await Diary.ConfirmAsync();
        int before = _lattice.Refusals;
        Refuse(_key);

        await Diary.NoteAsync("milk");
        await Eventually.HoldsAsync(() => _lattice.Refusals > before + 1, Deadline, "the write is repeated");
        _lattice.Refused = null;

        Assert.Equal(1, await Diary.ConfirmAsync());
    }

    [Fact]
    public async Task A_later_confirmation_gets_the_failure_of_an_earlier_event()
    {
        await Diary.ConfirmAsync();
        Refuse(_key);
        await Diary.NoteAsync("milk");

        await AssertFailsAsync(Diary.ConfirmAsync(), RefusingClient.Reason);
    }

    [Theory]
    [InlineData(false, "large", "limit")]
    [InlineData(true, "large", "limit")]
    [InlineData(false, "undeclared", "Declare the change")]
    [InlineData(true, "undeclared", "Declare the change")]
    [InlineData(false, "refused", RefusingClient.Reason)]
    [InlineData(true, "refused", RefusingClient.Reason)]
    public async Task A_transaction_names_the_state_that_cannot_be_stored_and_changes_nothing(bool isRemote, string mistake, string reason)
    {
        await Purse.PutAsync("milk");
        string item = mistake == "large" ? new string('x', 1_100_000) : mistake;
        _lattice.Refused = mistake == "refused" ? _key : null;

        await AssertFailsAsync(isRemote ? Giver.GiveAsync(Purse, item) : Purse.PutAsync(item), reason);
        _lattice.Refused = null;

        Assert.Equal(("", "milk"), (await Giver.GetAsync(), await Purse.GetAsync()));
    }

    [Fact]
    public async Task A_read_of_a_transactional_state_that_was_restored_meanwhile_fails_once_and_then_has_the_restored_state()
    {
        await Purse.PutAsync("milk");
        List<ScannedRecord> backup = await RecordsAsync();
        await Purse.PutAsync("tea");
        await Task.WhenAll(backup.Select(found => _lattice.Real.PutAsync(found.Key, found.Record.Value)));

        await AssertFailsAsync(Purse.GetAsync(), "a restore");

        Assert.Equal("milk", await Purse.GetAsync());
    }

    [Theory]
    [InlineData("/state/", false)]
    [InlineData("/state/", true)]
    [InlineData("/directory/", false)]
    [InlineData("/directory/", true)]
    [InlineData("/reminders/", false)]
    [InlineData("/reminders/", true)]
    public async Task A_grain_whose_provider_lacks_its_grant_says_so(string folder, bool allowsReads)
    {
        ICartGrain cart = application.Cluster.Client.GetGrain<ICartGrain>(_key);
        Refuse(folder, allowsReads);

        await AssertFailsAsync(folder == "/reminders/" ? cart.RemindAsync() : cart.PutAsync("milk"), RefusingClient.Reason);
    }

    [Theory]
    [InlineData("/members/", false)]
    [InlineData("/members/", true)]
    [InlineData("/reminders/", false)]
    public async Task A_silo_that_cannot_work_without_a_grant_does_not_start(string folder, bool allowsReads)
    {
        var lattice = RefusingClient.Create();
        (lattice.Refused, lattice.AllowsReads) = (folder, allowsReads);

        Task start = Layouts.LoneSilo.RunAsync(lattice.Client, "refused", silo => silo.UseLatticeClustering().UseLatticeReminderService());

        await AssertFailsAsync(start, RefusingClient.Reason);
    }

    private static async Task AssertFailsAsync(Task call, params string[] parts)
    {
        Exception failure = await Assert.ThrowsAnyAsync<Exception>(() => call.WaitAsync(Deadline));
        Assert.True(Array.TrueForAll(parts, part => failure.ToString().Contains(part, StringComparison.Ordinal)), failure.ToString());
    }

    private void Refuse(string part, bool allowsReads = true) => (_lattice.Refused, _lattice.AllowsReads) = (part, allowsReads);

    private async Task<List<ScannedRecord>> RecordsAsync() =>
        await _lattice
            .Real.ScanPrefixAsync("refused/")
            .Where(found => found.KeyText.Contains(_key, StringComparison.Ordinal))
            .ToListAsync();
}
