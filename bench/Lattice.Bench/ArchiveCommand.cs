using System.CommandLine;
using System.Diagnostics;
using System.Text.Json;
using Lattice.Bench.Load;
using Lattice.Bench.Peers;
using Lattice.Bench.Peers.Lattices;
using Lattice.Bench.Report;

namespace Lattice.Bench;

/// <summary><c>archive</c>: loads a cluster with an archive and one without alternately, and then replays the archive.</summary>
internal static class ArchiveCommand
{
    public static Command Create()
    {
        var seconds = BenchOptions.Positive("--seconds", "Measured seconds of each round", 4);
        var rounds = BenchOptions.Positive("--rounds", "Measured rounds, after half as many for the warm-up", 10);
        var binary = BenchOptions.Binary();
        var command = new Command("archive", "Measures what the archive costs 64 writers, and how fast it is replayed.")
        {
            seconds,
            rounds,
            binary,
        };
        command.SetAction(
            async (parsed, cancellation) =>
            {
                using var folder = new ScratchFolder();
                var setup = new LatticeSetup(Path.GetFullPath(parsed.GetValue(binary)!), 1, Verify: true);
                await using var plain = new LatticePeer(Path.Combine(folder.Path, "plain"), setup);
                await using var archived = new LatticePeer(Path.Combine(folder.Path, "archived"), setup with { IsArchived = true });
                await plain.StartAsync(cancellation);
                await archived.StartAsync(cancellation);
                await using IStoreClient without = await StoreClients.ConnectAsync(plain.Name, plain.Address, cancellation);
                await using IStoreClient with = await StoreClients.ConnectAsync(archived.Name, archived.Address, cancellation);
                var time = new RoundTime(TimeSpan.FromSeconds(parsed.GetValue(seconds)), TimeSpan.Zero);
                var pairs = new List<(double Without, double With)>();
                while (pairs.Count < parsed.GetValue(rounds) * 3 / 2)
                {
                    pairs.Add((await WriteAsync(without, time, cancellation), await WriteAsync(with, time, cancellation)));
                }

                double written = pairs.Sum(pair => pair.With) * time.Measured.TotalSeconds;
                TimeSpan replay = await ReplayAsync(archived, cancellation);
                (double Without, double With)[] warm = [.. pairs.TakeLast(parsed.GetValue(rounds))];
                (double plainRate, double archivedRate) = (warm.Average(pair => pair.Without), warm.Average(pair => pair.With));
                var table = new Table(
                    0,
                    "writes/s without",
                    "with",
                    "share",
                    "lowest and highest of a round",
                    "replayed writes/s",
                    "times as fast"
                );
                table.Add(
                    $"{plainRate:N0}",
                    $"{archivedRate:N0}",
                    Table.Percent(archivedRate / plainRate),
                    string.Join(
                        ", ",
                        Table.Percent(warm.Min(pair => pair.With / pair.Without)),
                        Table.Percent(warm.Max(pair => pair.With / pair.Without))
                    ),
                    $"{written / replay.TotalSeconds:N0}",
                    $"{written / replay.TotalSeconds / archivedRate:0.0}"
                );
                Console.Write(table);
            }
        );
        return command;
    }

    private static async Task<double> WriteAsync(IStoreClient store, RoundTime time, CancellationToken cancellation)
    {
        Work work = Work.All.First(known => known.Name == "writes-64");
        return Latencies
            .Join(work.Name, "", [await LoadRound.RunAsync(store, work, time, cancellation)], time.Measured)
            .OperationsPerSecond;
    }

    /// <summary>Returns the time of the whole command, for all writes.</summary>
    private static async Task<TimeSpan> ReplayAsync(LatticePeer peer, CancellationToken cancellation)
    {
        DateTimeOffset ended = DateTimeOffset.UtcNow;
        await Patience.UntilAsync(
            "The archive of all writes",
            async () =>
                (await peer.StatusAsync(cancellation))?.GetProperty("archive").GetProperty("until").GetDateTimeOffset() >= ended
                    ? ""
                    : null,
            cancellation
        );
        long began = Stopwatch.GetTimestamp();
        JsonElement replayed = JsonElement.Parse(await peer.RunAsync(["archive", "verify", "--json"], cancellation));
        TimeSpan took = Stopwatch.GetElapsedTime(began);
        long applied = replayed.GetProperty("groups").EnumerateArray().Sum(group => group.GetProperty("appliedIndex").GetInt64());
        return replayed.GetProperty("entries").GetInt64() >= 0.95 * applied
            ? took
            : throw new InvalidOperationException("The replay began at a later snapshot, and skipped writes. Use fewer rounds.");
    }
}
