using Lattice.Client;
using Lattice.Grains.Requests;
using Microsoft.Extensions.DependencyInjection;
using Orleans.Streams;

namespace Lattice.Orleans.Tests.Released;

/// <summary>Records that the providers of a release have written must work with this version.</summary>
public sealed class ReleasedRecordsTests
{
    [Theory]
    [Full(Part.Upgrade)]
    [InlineData("0.4.0")]
    [InlineData("0.5.0")]
    public Task An_application_continues_with_the_records_of_an_earlier_release(string version) => ContinueAsync(version);

    [Fact]
    public Task An_application_continues_with_the_states_indexes_events_and_journals_of_the_last_release() => ContinueAsync("0.6.0");

    private static async Task ContinueAsync(string version)
    {
        var released = new ReleasedRecords(version);
        if (!released.File.Exists)
        {
            await released.CreateAsync();
            Assert.Fail($"The records of version {version} were missing, and have been created. Commit them.");
        }

        var lattice = new InMemoryLatticeClient();
        await released.File.LoadIntoAsync(lattice);
        await using ReleasedApplication application = await ReleasedApplication.StartAsync(lattice);

        await AssertStatesAreReadAsync(application);
        await AssertIndexesNeedNoRebuildAsync(application.States);
        if (version == "0.4.0")
        {
            await AssertEventsAreDeliveredAsync(application, "news");
            await AssertUncheckedSnapshotIsIgnoredAsync(application.Ledger, lattice);
        }
        else
        {
            await AssertTypedIndexesNeedNoRebuildAsync(application.States);
            await AssertEventsAreDeliveredAsync(application, "news", "relayed");
            await AssertSnapshotIsUsedAsync(application.Ledger, lattice);
        }

        await AssertUniqueValueKeepsItsOwnerAsync(application);
        await AssertReminderIsReadAsync(application);
        await AssertJournalContinuesAsync(application.Ledger);
    }

    private static async Task AssertStatesAreReadAsync(ReleasedApplication application)
    {
        Assert.Equal(ReleasedRecords.Plain, await application["plain"].GetAsync());
        Assert.Equal(ReleasedRecords.Compressed, await application["compressed"].GetAsync());
        Assert.Equal(new Order(), await application["cleared"].GetAsync());
    }

    private static async Task AssertIndexesNeedNoRebuildAsync(LatticeGrainStates states)
    {
        Assert.Equal("compressed plain", await OrderApplication.KeysAsync(states.FindAsync<Order>("customer", "ada")));
        Assert.Equal("plain reminded", await OrderApplication.KeysAsync(states.FindRangeAsync<Order>("amount", from: -10, to: 100)));
        foreach (string index in ReleasedApplication.Indexes)
        {
            // The release built the index before the first write. A rebuild would have read states.
            Assert.Equal(new IndexStatus(IsComplete: true, States: 0, Obstacle: null), await states.GetIndexStatusAsync<Order>(index));
            Assert.Equal(new IndexCheck(States: 3, Missing: 0, Stale: 0, Duplicates: 0), await states.CheckIndexAsync<Order>(index));
        }
    }

    private static async Task AssertTypedIndexesNeedNoRebuildAsync(LatticeGrainStates states)
    {
        IndexLookup<Order, string> local = states.By(ReleasedApplication.LocalIndex);
        IndexLookup<Order, (string, int)> pair = states.By(ReleasedApplication.PairIndex);

        Assert.Equal("plain", await OrderApplication.KeysAsync(local.FindAsync(ReleasedRecords.Plain.Code!)));
        Assert.Equal("compressed plain", await OrderApplication.KeysAsync(pair.FindByFirstAsync("ada")));
        var unchanged = new IndexStatus(IsComplete: true, States: 0, Obstacle: null);
        Assert.Equal((unchanged, unchanged), (await local.GetStatusAsync(), await pair.GetStatusAsync()));
    }

    private static async Task AssertUniqueValueKeepsItsOwnerAsync(ReleasedApplication application)
    {
        IOrderGrain owner = application["plain"];
        IOrderGrain other = application["other"];

        OrleansException rejected = await Assert.ThrowsAsync<OrleansException>(() => other.SetAsync(ReleasedRecords.Plain));
        Assert.Equal(owner.GetGrainId(), Assert.IsType<UniqueIndexException>(rejected.InnerException).Owner);

        await owner.ClearAsync();
        await other.SetAsync(ReleasedRecords.Plain);
    }

    private static async Task AssertEventsAreDeliveredAsync(ReleasedApplication application, params string[] streams)
    {
        List<Task<string>> deliveries = [];
        foreach (string name in streams)
        {
            var received = new TaskCompletionSource<string>(TaskCreationOptions.RunContinuationsAsynchronously);
            IAsyncStream<string> stream = application.Client.GetStreamProvider("events").GetStream<string>("orders", name);
            await stream.SubscribeAsync((note, _) => Task.FromResult(received.TrySetResult(note)));
            deliveries.Add(received.Task);
        }

        await application.StartDeliveryAsync();

        string[] notes = await Task.WhenAll(deliveries).WaitAsync(ReleasedApplication.Timeout);
        Assert.All(notes, note => Assert.Equal(ReleasedRecords.Plain.Note, note));
    }

    private static async Task AssertReminderIsReadAsync(ReleasedApplication application)
    {
        IReminderTable reminders = application.Services.GetRequiredService<IReminderTable>();

        ReminderEntry? reminder = await reminders.ReadRow(application["reminded"].GetGrainId(), "ship");

        Assert.Equal(TimeSpan.FromHours(1), reminder?.Period);
    }

    private static async Task AssertUncheckedSnapshotIsIgnoredAsync(ILedgerGrain ledger, InMemoryLatticeClient lattice)
    {
        // The release did not compare its snapshots with their states, so a wrong one must have no effect.
        ScannedRecord snapshot = await lattice
            .ScanPrefixAsync($"{ReleasedApplication.Service}/journals/")
            .SingleAsync(found => found.KeyText.EndsWith("/000000/snapshot", StringComparison.Ordinal));
        string wrong = snapshot.Record.Text.Replace("\"Reminders\":", "\"Reminders\":9", StringComparison.Ordinal);
        Assert.NotEqual(snapshot.Record.Text, wrong);
        await lattice.PutAsync(snapshot.KeyText, wrong);
        Assert.Equal((7, 28), await ledger.GetAsync());
    }

    private static async Task AssertSnapshotIsUsedAsync(ILedgerGrain ledger, InMemoryLatticeClient lattice)
    {
        // Without the first event, only the snapshot leads to the state.
        ScannedRecord first = await lattice
            .ScanPrefixAsync($"{ReleasedApplication.Service}/journals/")
            .SingleAsync(found => found.KeyText.EndsWith("/events/0000000001", StringComparison.Ordinal));
        await lattice.DeleteAsync(first.Key);
        Assert.Equal((7, 28), await ledger.GetAsync());
        await lattice.PutAsync(first.Key, first.Record.Value);
    }

    private static async Task AssertJournalContinuesAsync(ILedgerGrain ledger)
    {
        await ledger.AddAsync(new Cart { Reminders = 8 });

        Assert.Equal(Enumerable.Range(1, 8), await ledger.EventsAsync(0, 8));
    }
}
