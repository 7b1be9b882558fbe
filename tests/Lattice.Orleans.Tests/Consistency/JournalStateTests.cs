using Lattice.Client;
using Lattice.Grains.Requests;
using Microsoft.Extensions.Logging;
using Orleans.TestingHost;

namespace Lattice.Orleans.Tests.Consistency;

/// <summary>A silo with <see cref="AccountGrain"/>, which saves a snapshot every three events.</summary>
public sealed class Bank : IAsyncLifetime
{
    internal InMemoryLatticeClient Lattice { get; } = new();

    internal RecordedLog Log { get; } = new();

    internal TestCluster Cluster { get; private set; } = null!;

    public async Task InitializeAsync() => Cluster = await StartAsync(snapshotVersion: null);

    public async Task DisposeAsync() => await Cluster.DisposeAsync();

    internal Task<TestCluster> StartAsync(string? snapshotVersion, bool usesSystemTextJson = false) =>
        TestSilos.StartAsync(Lattice, "bank", silo =>
            (usesSystemTextJson ? silo.UseSystemTextJsonGrainStorageSerializer() : silo)
                .ConfigureLogging(logging => logging.AddProvider(Log))
                .AddLatticeLogConsistencyProvider("accounts", o => (o.SnapshotInterval, o.SnapshotVersion) = (3, snapshotVersion))
        );
}

/// <summary>The state of a journaled grain is what its events give.</summary>
public sealed class JournalStateTests(Bank bank) : IClassFixture<Bank>
{
    private readonly IAccountGrain _account = bank.Cluster.Client.GetGrain<IAccountGrain>(Guid.NewGuid().ToString("N"));

    public static TheoryData<int> Seeds => [.. Enumerable.Range(1, 8)];

    [Theory]
    [InlineData(7)]
    [InlineData(-7)]
    [InlineData(0)]
    public async Task A_snapshot_keeps_private_setters_and_values_that_replace_initial_ones(int amount)
    {
        await _account.PayAsync(1, amount, 3);
        await _account.PayAsync(4);

        await AssertNextActivationHasAsync([1, amount, 3, 4]);

        Assert.Equal(1, await _account.CountAppliedAsync());
    }

    [Fact]
    public async Task A_snapshot_is_used_only_if_the_serializer_gives_the_same_state_back()
    {
        await using TestCluster lossy = await bank.StartAsync(snapshotVersion: null, usesSystemTextJson: true);

        Assert.Equal((0, 1), await ReactivateAsync(amount: 7));
        Assert.Equal((7, 4), await ReactivateAsync(amount: -7));

        async Task<(int Debt, int Replayed)> ReactivateAsync(int amount)
        {
            IAccountGrain account = lossy.Client.GetGrain<IAccountGrain>(Guid.NewGuid().ToString("N"));
            await account.PayAsync(1, amount, 3);
            await account.PayAsync(4);
            await lossy.DeactivateAsync(account);
            return ((await account.GetAsync()).Debt, await account.CountAppliedAsync());
        }
    }

    [Fact]
    public async Task Events_and_snapshots_are_read_after_their_classes_were_renamed()
    {
        await _account.PayAsync(1, -2, 3);
        await _account.PayAsync(4);
        await bank.Cluster.DeactivateAsync(_account);
        ScannedRecord[] typed =
        [
            .. (await BackUpAsync()).Where(found => found.Record.Text.Contains(".Consistency.", StringComparison.Ordinal)),
        ];
        Assert.Equal(3, typed.Length);
        foreach (ScannedRecord found in typed)
        {
            await bank.Lattice.PutAsync(found.KeyText, found.Record.Text.Replace(".Consistency.", ".Former.", StringComparison.Ordinal));
        }

        await AssertNextActivationHasAsync([1, -2, 3, 4]);

        Assert.Equal(1, await _account.CountAppliedAsync());
    }

    [Theory]
    [InlineData("Consistency.Account", "Consistency.Paid")]
    [InlineData("\"Payments\":", "\"Payments\":true,\"Former\":")]
    [InlineData("3 ", "")]
    public async Task A_snapshot_that_no_longer_fits_the_class_is_logged_and_replaced(string present, string former)
    {
        await _account.PayAsync(1, 2, 3);
        await _account.PayAsync(4);
        ScannedRecord snapshot = (await BackUpAsync()).Single(found => found.KeyText.EndsWith("/snapshot", StringComparison.Ordinal));
        await bank.Lattice.PutAsync(snapshot.KeyText, snapshot.Record.Text.Replace(present, former, StringComparison.Ordinal));
        bank.Log.Entries.Clear();

        await AssertNextActivationHasAsync([1, 2, 3, 4]);

        Assert.Contains(bank.Log.Entries, entry => entry.Contains("snapshot of the grain is ignored", StringComparison.Ordinal));
        await AssertNextActivationHasAsync([1, 2, 3, 4]);
        Assert.Equal(0, await _account.CountAppliedAsync());
    }

    [Fact]
    public async Task Another_version_of_the_application_computes_the_state_from_all_events()
    {
        await _account.PayAsync(1, 2, 3);
        await _account.PayAsync(4);

        await using TestCluster next = await bank.StartAsync(snapshotVersion: "2");

        Assert.Equal(4, await next.Client.GetGrain<IAccountGrain>(_account.GetPrimaryKeyString()).CountAppliedAsync());
    }

    [Fact]
    public async Task Events_that_a_restore_has_undone_do_not_replace_later_ones()
    {
        await _account.PayAsync(1, 2);
        List<ScannedRecord> backup = await BackUpAsync();
        await _account.PayAsync(900);
        await _account.PayAsync(900);

        await RestoreAsync(backup);
        await _account.PayAsync(5, 5, 5);

        await AssertNextActivationHasAsync([1, 2, 5, 5, 5]);
    }

    [Theory]
    [MemberData(nameof(Seeds))]
    public async Task The_state_follows_any_order_of_appends_clears_and_restores(int seed)
    {
        var random = new Random(seed);
        List<int> expected = [1];
        await _account.PayAsync(1);
        List<(int[] Events, List<ScannedRecord> Records)> backups = [([1], await BackUpAsync())];
        for (int step = 0; step < 100; step++)
        {
            switch (random.Next(16))
            {
                case 0:
                    await _account.ClearAsync();
                    expected.Clear();
                    break;
                case 1 or 2:
                    backups.Add(([.. expected], await BackUpAsync()));
                    break;
                case 3 or 4:
                    (int[] events, List<ScannedRecord> records) = backups[random.Next(backups.Count)];
                    await RestoreAsync(records);
                    expected = [.. events];
                    break;
                case 5 or 6:
                    await AssertNextActivationHasAsync(expected);
                    break;
                default:
                    int[] amounts = [.. Enumerable.Range(0, random.Next(1, 5)).Select(_ => random.Next(-1, 100))];
                    await _account.PayAsync(amounts);
                    expected.AddRange(amounts);
                    break;
            }

            int last = random.Next(expected.Count + 1);
            int after = random.Next(last + 1);
            Assert.Equal(expected[after..last], await _account.EventsAsync(after, last));
        }
    }

    private async Task<List<ScannedRecord>> BackUpAsync() =>
        await bank.Lattice.ScanPrefixAsync($"bank/journals/{{events/{_account.GetGrainId()}}}/").ToListAsync();

    /// <summary>Like <c>lattice restore prefix</c>, this leaves the records that the backup does not have.</summary>
    private async Task RestoreAsync(List<ScannedRecord> backup)
    {
        Assert.NotEmpty(backup);
        await bank.Cluster.DeactivateAsync(_account);
        await Task.WhenAll(backup.Select(found => bank.Lattice.PutAsync(found.Key, found.Record.Value)));
    }

    private async Task AssertNextActivationHasAsync(List<int> amounts)
    {
        var expected = new Account();
        amounts.ForEach(amount => expected.Apply(new Paid(amount)));
        await bank.Cluster.DeactivateAsync(_account);

        Account actual = await _account.GetAsync();

        Assert.Equal(amounts, actual.Payments);
        Assert.Equal((expected.Debt, expected.IsOpen), (actual.Debt, actual.IsOpen));
        Assert.Equal(amounts, await _account.EventsAsync(0, amounts.Count));
    }
}
