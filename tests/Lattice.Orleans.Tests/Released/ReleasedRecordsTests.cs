using Lattice.Client;
using Lattice.Grains.Requests;
using Microsoft.Extensions.DependencyInjection;
using Orleans.Streams;

namespace Lattice.Orleans.Tests.Released;

/// <summary>Records that the providers of a release have written must work with this version.</summary>
public sealed class ReleasedRecordsTests
{
    [Theory]
    [InlineData("0.4.0")]
    public async Task An_application_continues_with_the_states_indexes_events_and_journals_of_a_release(string version)
    {
        var released = new ReleasedRecords(version);
        if (!released.Exists)
        {
            await released.CreateAsync();
            Assert.Fail($"The records of version {version} were missing, and have been created. Commit them.");
        }

        var lattice = new InMemoryLatticeClient();
        await released.LoadIntoAsync(lattice);
        await using ReleasedApplication application = await ReleasedApplication.StartAsync(lattice);

        await AssertStatesAreReadAsync(application);
        await AssertIndexesNeedNoRebuildAsync(application.States);
        await AssertUniqueValueKeepsItsOwnerAsync(application);
        await AssertEventIsDeliveredAsync(application);
        await AssertReminderIsReadAsync(application);
        await AssertJournalContinuesAsync(application.Ledger, lattice);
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

    private static async Task AssertUniqueValueKeepsItsOwnerAsync(ReleasedApplication application)
    {
        IOrderGrain owner = application["plain"];
        IOrderGrain other = application["other"];

        OrleansException rejected = await Assert.ThrowsAsync<OrleansException>(() => other.SetAsync(ReleasedRecords.Plain));
        Assert.Equal(owner.GetGrainId(), Assert.IsType<UniqueIndexException>(rejected.InnerException).Owner);

        await owner.ClearAsync();
        await other.SetAsync(ReleasedRecords.Plain);
    }

    private static async Task AssertEventIsDeliveredAsync(ReleasedApplication application)
    {
        var received = new TaskCompletionSource<string>(TaskCreationOptions.RunContinuationsAsynchronously);
        IAsyncStream<string> news = application.Client.GetStreamProvider("events").GetStream<string>("orders", "news");
        await news.SubscribeAsync((note, _) => Task.FromResult(received.TrySetResult(note)));

        await application.StartDeliveryAsync();

        Assert.Equal(ReleasedRecords.Plain.Note, await received.Task.WaitAsync(ReleasedApplication.Timeout));
    }

    private static async Task AssertReminderIsReadAsync(ReleasedApplication application)
    {
        IReminderTable reminders = application.Services.GetRequiredService<IReminderTable>();

        ReminderEntry? reminder = await reminders.ReadRow(application["reminded"].GetGrainId(), "ship");

        Assert.Equal(TimeSpan.FromHours(1), reminder?.Period);
    }

    private static async Task AssertJournalContinuesAsync(ILedgerGrain ledger, InMemoryLatticeClient lattice)
    {
        // The release did not compare its snapshots with their states, so a wrong one must have no effect.
        ScannedRecord snapshot = await lattice
            .ScanPrefixAsync($"{ReleasedApplication.Service}/journals/")
            .SingleAsync(found => found.KeyText.EndsWith("/000000/snapshot", StringComparison.Ordinal));
        string wrong = snapshot.Record.Text.Replace("\"Reminders\":", "\"Reminders\":9", StringComparison.Ordinal);
        Assert.NotEqual(snapshot.Record.Text, wrong);
        await lattice.PutAsync(snapshot.KeyText, wrong);
        Assert.Equal((7, 28), await ledger.GetAsync());

        await ledger.AddAsync(new Cart { Reminders = 8 });

        Assert.Equal(Enumerable.Range(1, 8), await ledger.EventsAsync(0, 8));
    }
}
