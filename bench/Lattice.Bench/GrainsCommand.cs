using System.CommandLine;
using System.Diagnostics;
using Lattice.Bench.Grains;
using Lattice.Bench.Peers.Lattices;
using Lattice.Orleans;
using Microsoft.Extensions.DependencyInjection;
using Orleans.Storage;

namespace Lattice.Bench;

/// <summary><c>grains</c>: what indexes, events, compression and journals cost the grains of a silo in this process.</summary>
internal static class GrainsCommand
{
    private static readonly string Text = new('x', 256);

    public static Command Create()
    {
        var rounds = BenchOptions.Positive("--rounds", "Measured rounds of 0.4 s, after half as many for the warm-up", 20);
        var shards = BenchOptions.Positive("--shards", "Number of data groups", 1);
        var states = BenchOptions.Positive("--states", "Number of the states among which one is found", 1_000_000);
        var only = new Option<string>("--only")
        {
            Description = "The measurements",
            DefaultValueFactory = _ => "writes,compression,journal,lookups",
        };
        only.AcceptWords(["writes", "split", "compression", "journal", "lookups"]);
        var binary = BenchOptions.Binary();
        var command = new Command("grains", "Measures indexes, events, compression and journals.") { rounds, shards, states, only, binary };
        command.SetAction(
            async (parsed, cancellation) =>
            {
                var setup = new LatticeSetup(Path.GetFullPath(parsed.GetValue(binary)!), parsed.GetValue(shards), Verify: true);
                await using var application = new GrainApplication(setup);
                await application.StartAsync(cancellation);
                IGrainFactory grains = application.Grains;
                var runs = new Alternation(parsed.GetValue(rounds), cancellation);
                foreach (string name in BenchOptions.Words(parsed.GetValue(only)))
                {
                    await (
                        name switch
                        {
                            "writes" => WritesAsync(runs, grains),
                            "split" => SplitAsync(runs, grains, setup, cancellation),
                            "compression" => CompressionAsync(runs, grains),
                            "journal" => JournalAsync(runs, grains),
                            _ => LookupsAsync(runs, application.Services, parsed.GetValue(states), cancellation),
                        }
                    );
                }

                Console.Write(runs.Table);
            }
        );
        return command;
    }

    private static async Task WritesAsync(Alternation runs, IGrainFactory grains)
    {
        await runs.WarmUpAsync(Write<PlainGrain>(grains, Text), Write<IndexedGrain>(grains, Text, publishes: true));
        foreach (int clients in (int[])[64, 1])
        {
            await runs.MeasureAsync(
                clients,
                ("plain write", Write<PlainGrain>(grains, Text)),
                ("keeps its value in an index, and has an event", Write<IndexedGrain>(grains, Text, publishes: true, owner: -1)),
                ("changes an index", Write<IndexedGrain>(grains, Text)),
                ("changes an index, and has an event", Write<IndexedGrain>(grains, Text, publishes: true))
            );
        }
    }

    /// <summary>Compares the data groups of the setup with a second cluster that has one.</summary>
    private static async Task SplitAsync(Alternation runs, IGrainFactory grains, LatticeSetup setup, CancellationToken cancellation)
    {
        await using var unsplit = new GrainApplication(setup with { Shards = 1 });
        await unsplit.StartAsync(cancellation);
        (string Name, Func<int, Task> Call)[] calls =
        [
            ("one group: index and event", Write<IndexedGrain>(unsplit.Grains, Text, publishes: true)),
            ("one group: local index and relayed event", Write<LocalGrain>(unsplit.Grains, Text, publishes: true)),
            ($"{setup.Shards} groups: index and event", Write<IndexedGrain>(grains, Text, publishes: true)),
            ($"{setup.Shards} groups: local index and relayed event", Write<LocalGrain>(grains, Text, publishes: true)),
            ($"{setup.Shards} groups: local index", Write<LocalGrain>(grains, Text)),
        ];
        TimeSpan usual = runs.Round;
        await runs.WarmUpAsync([.. calls.Select(call => call.Call)]);
        await runs.MeasureAsync(1, calls);
        runs.Round = TimeSpan.FromSeconds(5);
        await runs.MeasureAsync(64, calls);
        runs.Round = usual;
    }

    private static async Task CompressionAsync(Alternation runs, IGrainFactory grains)
    {
        foreach (int kilobytes in (int[])[10, 100])
        {
            // Like the lines of an order: the same names with other values.
            string lines = string.Concat(
                Enumerable
                    .Range(0, kilobytes * 10)
                    .Select(n =>
                        $"line: {n, 6}, article: {Guid.NewGuid()}, amount: {n % 7}, price: {Random.Shared.Next(9999), 4}, currency: EUR; "
                    )
            );
            await runs.MeasureAsync(
                16,
                ($"write of {kilobytes} kB", Write<PlainGrain>(grains, lines)),
                ("compressed", Write<CompressedGrain>(grains, lines))
            );
        }
    }

    private static Func<int, Task> Write<TGrain>(IGrainFactory grains, string text, bool publishes = false, long? owner = null)
    {
        IWriterGrain[] writers = [.. Enumerable.Range(0, 64).Select(key => grains.GetGrain<IWriterGrain>(key, typeof(TGrain).FullName))];
        return client => writers[client].Write(new Item(owner ?? -Random.Shared.NextInt64(1, long.MaxValue), text), publishes);
    }

    private static async Task JournalAsync(Alternation runs, IGrainFactory grains)
    {
        var item = new Item(1, Text);
        IJournalGrain full = grains.GetGrain<IJournalGrain>(0);
        for (int i = 0; i < 1000; i++)
        {
            await full.Append(item, 100);
        }

        // Each of the short journals takes ten more events.
        const int Journals = 4000;
        IJournalGrain[] others = [.. Enumerable.Range(1, Journals).Select(key => grains.GetGrain<IJournalGrain>(key))];
        await Task.WhenAll(others.Select(other => other.Append(item, 10)));
        int appends = 0;
        await runs.MeasureAsync(
            1,
            ("append to 10 to 20 events", _ => others[appends++ / 10 % Journals].Append(item, 1)),
            ("append to 100,000 events", _ => full.Append(item, 1))
        );
    }

    private static async Task LookupsAsync(Alternation runs, IServiceProvider silo, int count, CancellationToken cancellation)
    {
        const int First = 1000;
        IGrainStorage storage = silo.GetRequiredKeyedService<IGrainStorage>("indexed");
        LatticeGrainStates states = silo.GetRequiredKeyedService<LatticeGrainStates>("indexed");
        await Parallel.ForAsync(
            First,
            First + count,
            new ParallelOptions { MaxDegreeOfParallelism = 512, CancellationToken = cancellation },
            (n, token) => new(storage.WriteStateAsync("item", IdOf(n), new GrainState<Item>(new Item(n, Text)), token))
        );
        foreach (int clients in (int[])[1, 64])
        {
            await runs.MeasureAsync(
                clients,
                ($"read one of {count:N0} states", async _ =>
                    Expect(await states.ReadAsync<Item>(IdOf(First + Random.Shared.Next(count)), cancellation))
                ),
                ("find it by an index", async _ =>
                    Expect(await states.FindAsync<Item>("owner", First + Random.Shared.Next(count), cancellation).SingleAsync(cancellation))
                )
            );
        }

        static GrainId IdOf(long key) => GrainId.Create(GrainType.Create("indexed"), GrainIdKeyExtensions.CreateIntegerKey(key));

        static void Expect(StoredState<Item>? found) => Trace.Assert(found!.State.Owner == found.Grain.GetIntegerKey());
    }
}
