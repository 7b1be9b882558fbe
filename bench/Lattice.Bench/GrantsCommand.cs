using System.CommandLine;
using Lattice.Bench.Load;
using Lattice.Bench.Peers;
using Lattice.Bench.Peers.Lattices;
using Lattice.Bench.Report;

namespace Lattice.Bench;

/// <summary><c>grants</c>: loads one cluster alternately with a token whose keys are checked, and with one whose keys are not.</summary>
internal static class GrantsCommand
{
    private static readonly RoundTime Time = new(TimeSpan.FromMilliseconds(400), TimeSpan.Zero);

    public static Command Create()
    {
        var rounds = BenchOptions.Positive("--rounds", "Measured rounds of 0.4 s, after half as many for the warm-up", 60);
        var binary = BenchOptions.Binary();
        var command = new Command("grants", "Measures what the checks of grants and quotas cost 64 clients.") { rounds, binary };
        command.SetAction(
            async (parsed, cancellation) =>
            {
                using var folder = new ScratchFolder();
                var setup = new LatticeSetup(Path.GetFullPath(parsed.GetValue(binary)!), 1, Verify: true) { HasTokens = true };
                await using var peer = new LatticePeer(folder.Path, setup);
                await peer.StartAsync(cancellation);
                string grants = string.Join(' ', Enumerable.Range(1, 7).Select(n => $"--allow write:other{n}/"));

                await using IStoreClient role = await ConnectAsync("role --role admin");
                await using IStoreClient granted = await ConnectAsync(
                    $"granted --allow write:bench/ {grants} --quota-bytes 100GiB --quota-requests 100000000"
                );
                var table = new Table(1, "work", "requests/s with the role admin", "with 8 grants and quotas", "share", "standard error");
                foreach (Work work in Work.All.Where(known => known.Name is "writes-64" or "reads-64"))
                {
                    var pairs = new List<(double Role, double Granted)>();
                    while (pairs.Count < parsed.GetValue(rounds) * 3 / 2)
                    {
                        // Each token goes first in half of the rounds.
                        double first = await MeasureAsync(pairs.Count % 2 == 0 ? role : granted, work, cancellation);
                        double second = await MeasureAsync(pairs.Count % 2 == 0 ? granted : role, work, cancellation);
                        pairs.Add(pairs.Count % 2 == 0 ? (first, second) : (second, first));
                    }

                    Add(table, work, [.. pairs.TakeLast(parsed.GetValue(rounds))]);
                }

                Console.Write(table);

                async Task<IStoreClient> ConnectAsync(string token) =>
                    await LatticeStoreClient.ConnectAsync(await peer.CreateTokenAsync(token, cancellation), cancellation);
            }
        );
        return command;
    }

    private static void Add(Table table, Work work, (double Role, double Granted)[] pairs)
    {
        (double role, double granted) = (pairs.Average(pair => pair.Role), pairs.Average(pair => pair.Granted));
        double variance = pairs.Average(pair => Math.Pow(pair.Granted - pair.Role - (granted - role), 2));
        table.Add(
            work.Name,
            $"{role:N0}",
            $"{granted:N0}",
            $"{100 * granted / role:0.0} %",
            $"{100 * Math.Sqrt(variance / pairs.Length) / role:0.0} %"
        );
    }

    private static async Task<double> MeasureAsync(IStoreClient store, Work work, CancellationToken cancellation)
    {
        Latencies round = await LoadRound.RunAsync(store, work, Time, cancellation);
        return round.Errors == 0
            ? round.Counts.Sum() / Time.Measured.TotalSeconds
            : throw new InvalidOperationException($"{round.Errors} requests have failed.");
    }
}
