using System.Reflection;
using Lattice.Client;
using Lattice.Orleans.Tests.Consistency;

namespace Lattice.Orleans.Tests.Released;

/// <summary>The file <c>VERSION.jsonl</c>, with the states, indexes, events, reminders and journals of a release.</summary>
internal sealed class ReleasedRecords(string version)
{
    // Long enough to be compressed.
    private static readonly string LongText = new('x', 5000);

    public static Order Plain { get; } =
        new()
        {
            Customer = "ada",
            Code = "A/{1}%",
            Amount = -5,
            Note = "placed",
        };

    public static Order Compressed { get; } =
        new()
        {
            Customer = "ada",
            Code = "B",
            Amount = 300,
            Note = LongText,
        };

    public RecordsFile File { get; } = new(version, suffix: "");

    public async Task CreateAsync()
    {
        ILatticeClient lattice = DispatchProxy.Create<ILatticeClient, UnreliableClient>();
        await using (ReleasedApplication application = await ReleasedApplication.StartAsync(lattice))
        {
            await WaitForIndexesAsync(application);
            await WriteOrdersAsync(application);
            await LeaveEventBesideStateAsync(application, (UnreliableClient)lattice);
            await WriteJournalAsync(application.Ledger);
        }

        await File.WriteAsync(lattice, ReleasedApplication.Service);
    }

    private static async Task WaitForIndexesAsync(ReleasedApplication application)
    {
        string[] indexes = [.. ReleasedApplication.Indexes, ReleasedApplication.LocalIndex.Name, ReleasedApplication.PairIndex.Name];
        foreach (string index in indexes)
        {
            await Eventually.HoldsAsync(
                () => application.States.GetIndexStatusAsync<Order>(index),
                status => status.IsComplete,
                ReleasedApplication.Timeout,
                $"the index '{index}' is complete"
            );
        }
    }

    private static async Task WriteOrdersAsync(ReleasedApplication application)
    {
        await application["plain"].SetAsync(Plain, "news");
        await application["compressed"].SetAsync(Compressed);
        await application["reminded"].RemindAsync(new Order { Customer = "bob", Amount = 20 });
        await application["cleared"].SetAsync(new Order { Customer = "ada", Code = "C" });
        await application["cleared"].ClearAsync();
    }

    /// <summary>Publishes a second event, which is never relayed to its queue.</summary>
    private static async Task LeaveEventBesideStateAsync(ReleasedApplication application, UnreliableClient lattice)
    {
        await Eventually.HoldsAsync(() => !lattice.Events.IsEmpty, ReleasedApplication.Timeout, "the first event is in its queue");
        for (int attempt = 0; attempt < 1000; attempt++)
        {
            lattice.MoveFaults.Enqueue(WriteFault.Overloaded);
        }

        await application["plain"].SetAsync(Plain, "relayed");
    }

    /// <summary>Appends the numbers 1 to 7. The snapshot has the first five.</summary>
    private static async Task WriteJournalAsync(ILedgerGrain ledger)
    {
        for (int number = 1; number <= 5; number++)
        {
            await ledger.AddAsync(new Cart { Reminders = number });
        }

        await ledger.AddAsync(new Cart { Reminders = 6 }, new Cart { Reminders = 7, Item = LongText });
    }
}
