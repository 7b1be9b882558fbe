using System.Text;
using Lattice.Client;
using Lattice.Client.Core.Applications;
using Lattice.Client.Core.GrainData;
using Lattice.Grains.Requests;
using static Lattice.Orleans.Tests.OrderApplication;

namespace Lattice.Orleans.Tests;

/// <summary>Watching, reading and editing the data of grains from outside.</summary>
[Collection(LatticeCluster.Name)]
[Full(Part.Mirror)]
public sealed class GrainDataTests(LatticeFixture lattice)
{
    [Fact]
    public async Task A_watch_delivers_the_stored_states_and_resumes_after_a_token()
    {
        await using OrderApplication shop = await StartAsync(lattice.Client);
        await shop["a"].SetAsync(new Order { Amount = 1 });

        StateChange<Order>[] first = await shop.States.WatchAsync<Order>().Take(2).ToArrayAsync();
        await shop["b"].SetAsync(new Order { Amount = 2, Note = new string('x', 1_500_000) });
        await shop["a"].ClearAsync();
        IAsyncEnumerable<StateChange<Order>> resumed = shop.States.WatchAsync<Order>(first[1].Token);
        StateChange<Order>[] later = await resumed.Where(change => change.Kind != ChangeKind.Progress).Take(2).ToArrayAsync();

        Assert.Equal(["Put a 1", "Progress  "], first.Select(Describe));
        Assert.Equal(["Delete a ", "Put b 2"], later.Select(Describe).Order());

        static string Describe(StateChange<Order> change) => $"{change.Kind} {change.Grain.Key} {change.Stored?.State.Amount}";
    }

    [Fact]
    public async Task The_events_of_a_journal_are_read_without_their_classes()
    {
        await using OrderApplication shop = await StartAsync(lattice.Client);
        ILedgerGrain ledger = shop.Cluster.Client.GetGrain<ILedgerGrain>("a/b");
        await ledger.AddAsync(new Cart { Reminders = 9 });
        await ledger.ClearAsync();
        await ledger.AddAsync(new Cart { Reminders = 1 }, new Cart { Reminders = 2 });
        await ledger.AddAsync(new Cart { Reminders = 3 });

        StateGroup group = await StateGroups.FindAsync(lattice.Client, shop.Service, CancellationToken.None).SingleAsync();
        StoredEvent[] events = await new GrainReader(lattice.Client, group, "a/b", CancellationToken.None).ReadEventsAsync().ToArrayAsync();

        Assert.Equal(("journal", "ledger"), (group.Kind, group.Type));
        Assert.Equal([1, 2, 3], events.Select(stored => stored.Version));
        Assert.All(events, stored =>
        {
            Assert.Equal(typeof(Cart).FullName, stored.Value.Type);
            Assert.Contains($"\"Reminders\":{stored.Version}", Encoding.UTF8.GetString(stored.Value.Json!), StringComparison.Ordinal);
        });
    }

    [Fact]
    public async Task An_edit_that_would_lose_a_value_is_refused_and_a_plain_one_reaches_the_active_grain()
    {
        await using OrderApplication shop = await StartAsync(lattice.Client, silos: 2);
        var order = new Order { Customer = "ann", Amount = 5 };
        await shop["a"].SetAsync(order);
        LatticeRecord stored = (await lattice.Client.GetAsync($"{shop.Service}/state/order/order/a"))!;
        string exact = Encoding.UTF8.GetString(StateValue.StateOf(stored.Value)!.Value.Span);
        string[] wrong =
        [
            exact.Replace("\"Amount\"", "\"Amuont\"", StringComparison.Ordinal),
            exact.Replace("\"Amount\":5", "\"Amount\":\"five\"", StringComparison.Ordinal),
            exact.Replace("\"Amount\":5,", "", StringComparison.Ordinal),
            """{"Customer":"bob","Code":null,"Amount":5,"Note":"","Amuont":6}""",
            """{"Customer":"bob"}""",
            """{"Customer":"bob","Code":null,"Amount":"006","Note":""}""",
            "null",
        ];

        SiloAnswer[] refused = await Task.WhenAll(wrong.Select(EditAsync));
        Assert.All(refused, answer => Assert.Contains("Nothing was changed", answer.Error, StringComparison.Ordinal));
        Assert.Equal(order, await shop["a"].GetAsync());

        SiloAnswer done = await EditAsync("""{"Customer":"bob","Code":null,"Amount":6,"Note":""}""");
        Assert.Equal((null, null), (done.Error, done.Warning));
        Assert.Equal(new Order { Customer = "bob", Amount = 6 }, await shop["a"].GetAsync());
        Assert.Equal("a", await shop.FindAsync("customer", "bob"));

        async Task<SiloAnswer> EditAsync(string state)
        {
            var request = new SiloRequest(new EditRequest("order", "order", "a", stored.Revision, Encoding.UTF8.GetBytes(state)));
            return (await new SiloRequests(lattice.Client, shop.Service, TimeProvider.System).AskAsync(request, CancellationToken.None))!;
        }
    }
}
