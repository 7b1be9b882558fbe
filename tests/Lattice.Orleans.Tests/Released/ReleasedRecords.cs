using System.Reflection;
using System.Text;
using System.Text.Json;
using Lattice.Client;
using Lattice.Orleans.Tests.Consistency;

namespace Lattice.Orleans.Tests.Released;

/// <summary>
/// The file <c>VERSION.jsonl</c>, with the records that the providers of a release have written. It omits their expiry, so that stream
/// events last.
/// </summary>
internal sealed class ReleasedRecords(string version)
{
    // Long enough to be compressed.
    private static readonly string LongText = new('x', 5000);

    private readonly string _file = Path.Combine(Repository.Root, "tests", "Lattice.Orleans.Tests", "Released", $"{version}.jsonl");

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

    public bool Exists => File.Exists(_file);

    public async Task LoadIntoAsync(ILatticeClient lattice)
    {
        foreach (string text in await File.ReadAllLinesAsync(_file))
        {
            Line line = JsonSerializer.Deserialize<Line>(text)!;
            await lattice.PutAsync(Encoding.Latin1.GetBytes(line.Key), line.Value);
        }
    }

    /// <summary>Creates the file. The checkout has to be that of the release.</summary>
    public async Task CreateAsync()
    {
        string present = typeof(LatticeGrainStates).Assembly.GetName().Version!.ToString(3);
        Assert.True(present == version, $"{_file} is missing, and version {present} cannot create it. CONTRIBUTING.md has the steps.");

        ILatticeClient lattice = DispatchProxy.Create<ILatticeClient, UnreliableClient>();
        await using (ReleasedApplication application = await ReleasedApplication.StartAsync(lattice))
        {
            await WaitForIndexesAsync(application);
            await WriteOrdersAsync(application);
            await LeaveEventBesideStateAsync(application, (UnreliableClient)lattice);
            await WriteJournalAsync(application.Ledger);
        }

        List<string> lines = await lattice
            .ScanPrefixAsync($"{ReleasedApplication.Service}/")
            .Select(found => JsonSerializer.Serialize(new Line(Encoding.Latin1.GetString(found.Key.Span), found.Record.Value)))
            .ToListAsync();
        await File.WriteAllLinesAsync(_file, lines);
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

    /// <summary>Each character of the key is one byte, because the keys of a descending index are not UTF-8.</summary>
    private sealed record Line(string Key, ReadOnlyMemory<byte> Value);
}
