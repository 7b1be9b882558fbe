using System.CommandLine;
using System.Diagnostics;
using System.Text.Json;
using Lattice.Bench.Peers.Lattices;
using Lattice.Bench.Report;

namespace Lattice.Bench;

/// <summary><c>start</c>: compares the first seconds of a new cluster with later ones, through <c>lattice benchmark</c>.</summary>
internal static class StartCommand
{
    public static Command Create()
    {
        var seconds = BenchOptions.Positive("--seconds", "Measured seconds", 8);
        var warmUp = BenchOptions.Positive("--warm-up", "Seconds of load between the two measurements", 30);
        var rounds = BenchOptions.Positive("--rounds", "Number of new clusters", 3);
        var binary = BenchOptions.Binary();
        var command = new Command("start", "Compares the writes of a new cluster with those after a warm-up.")
        {
            seconds,
            warmUp,
            rounds,
            binary,
        };
        command.SetAction(
            async (parsed, cancellation) =>
            {
                var table = new Table(0, "healthy after s", "first writes/s", "later writes/s", "share");
                for (int round = 0; round < parsed.GetValue(rounds); round++)
                {
                    using var folder = new ScratchFolder();
                    var setup = new LatticeSetup(Path.GetFullPath(parsed.GetValue(binary)!), 1, Verify: true);
                    await using var peer = new LatticePeer(folder.Path, setup);
                    long began = Stopwatch.GetTimestamp();
                    await peer.StartAsync(cancellation);
                    TimeSpan start = Stopwatch.GetElapsedTime(began);
                    double first = await WriteAsync(peer, parsed.GetValue(seconds), cancellation);
                    await WriteAsync(peer, parsed.GetValue(warmUp), cancellation);
                    double later = await WriteAsync(peer, parsed.GetValue(seconds), cancellation);
                    table.Add($"{start.TotalSeconds:0.0}", $"{first:N0}", $"{later:N0}", Table.Percent(first / later));
                }

                Console.Write(table);
            }
        );
        return command;
    }

    private static async Task<double> WriteAsync(LatticePeer peer, int seconds, CancellationToken cancellation)
    {
        using var result = JsonDocument.Parse(await peer.RunAsync(["benchmark", $"{seconds}", "--json"], cancellation));
        return result.RootElement.GetProperty("operationsPerSecond").GetDouble();
    }
}
