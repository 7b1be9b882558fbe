using System.CommandLine;
using Lattice.Bench.Load;
using Lattice.Bench.Peers;
using Lattice.Bench.Peers.GrainStorage;
using Lattice.Bench.Peers.Lattices;
using Lattice.Bench.Report;

namespace Lattice.Bench;

/// <summary><c>neighbours</c>: two Orleans applications share a cluster. One floods it, before and after its quota is full.</summary>
internal static class NeighboursCommand
{
    private static readonly Work Quiet = new("quiet", 1, 1, 256, 0, Keys: 100) { Rate = 200 };
    private static readonly Work Flood = Work.All.First(work => work.Name == "writes-256");

    private static readonly TimeSpan WarmUp = TimeSpan.FromSeconds(12);

    public static Command Create()
    {
        var seconds = BenchOptions.Positive("--seconds", "Measured seconds of each round", 4);
        var rounds = BenchOptions.Positive("--rounds", "Measured rounds, after one for the warm-up", 4);
        var binary = BenchOptions.Binary();
        var command = new Command("neighbours", "Measures the latency of an application beside one that floods the cluster.")
        {
            seconds,
            rounds,
            binary,
        };
        command.SetAction(
            async (parsed, cancellation) =>
            {
                using var folder = new ScratchFolder();
                var setup = new LatticeSetup(Path.GetFullPath(parsed.GetValue(binary)!), 1, Verify: true) { HasTokens = true };
                await using var nodes = new LatticePeer(folder.Path, setup);
                await nodes.StartAsync(cancellation);
                await using GrainStoragePeer quiet = await StartAsync(nodes, folder.Path, setup, "quiet", cancellation);
                await using GrainStoragePeer noisy = await StartAsync(nodes, folder.Path, setup, "noisy", cancellation);
                await using IStoreClient measured = await StoreClients.ConnectAsync(quiet.Name, quiet.Address, cancellation);
                var time = new RoundTime(TimeSpan.FromSeconds(parsed.GetValue(seconds)), TimeSpan.FromSeconds(1));
                (string Name, string? Quota, List<Latencies> Rounds)[] phases =
                [
                    ("is idle", null, []),
                    ("floods", "none", []),
                    ("floods a full quota", "10kB", []),
                ];
                for (int round = 0; round <= parsed.GetValue(rounds); round++)
                {
                    foreach ((_, string? quota, List<Latencies> results) in phases)
                    {
                        results.Add(
                            await MeasureAsync(
                                nodes,
                                measured,
                                noisy,
                                quota,
                                round == 0 ? time with { Measured = WarmUp } : time,
                                cancellation
                            )
                        );
                    }
                }

                var table = new Table(1, "the other application", "p50 ms", "p99 ms", "errors");
                foreach ((string name, _, List<Latencies> results) in phases)
                {
                    RoundResult all = Latencies.Join(name, "", results.Skip(1), time.Measured);
                    table.Add(name, $"{all.P50 / 1000.0:0.0}", $"{all.P99 / 1000.0:0.0}", $"{results.Sum(result => result.Errors)}");
                }

                Console.Write(table);
                Console.Write(await nodes.RunAsync(["usage"], cancellation));
            }
        );
        return command;
    }

    private static async Task<GrainStoragePeer> StartAsync(
        LatticePeer nodes,
        string folder,
        LatticeSetup setup,
        string service,
        CancellationToken cancellation
    )
    {
        var silo = new GrainStoragePeer(GrainStoragePeer.Lattice, folder, setup)
        {
            Shared = (await nodes.CreateTokenAsync($"{service} --allow write:{service}/", cancellation), service),
        };
        await silo.StartAsync(cancellation);
        return silo;
    }

    private static async Task<Latencies> MeasureAsync(
        LatticePeer nodes,
        IStoreClient measured,
        IPeer noisy,
        string? quota,
        RoundTime time,
        CancellationToken cancellation
    )
    {
        if (quota is null)
        {
            return await LoadRound.RunAsync(measured, Quiet, time, cancellation);
        }

        await nodes.RunAsync(["token", "update", "noisy", "--quota-bytes", quota], cancellation);
        Task<Latencies> round = null!;
        Latencies flood = (
            await ClientProcesses.MeasureAsync(
                noisy,
                Flood,
                time,
                () => round = LoadRound.RunAsync(measured, Quiet, time, cancellation),
                cancellation
            )
        )[0];
        return (quota == "none" ? flood.Counts.Sum() : flood.Errors) > 0
            ? await round
            : throw new InvalidOperationException(
                $"With the quota {quota}, the flood had {flood.Counts.Sum()} writes and {flood.Errors} errors."
            );
    }
}
