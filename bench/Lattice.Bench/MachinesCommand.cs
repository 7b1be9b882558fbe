using System.CommandLine;
using System.Text.Json;
using Lattice.Bench.Load;
using Lattice.Bench.Peers;
using Lattice.Bench.Peers.Lattices;
using Lattice.Bench.Report;
using Lattice.Bench.Scaling;

namespace Lattice.Bench;

/// <summary><c>machines</c>: compares three nodes with six. Each node has a share of a core, so that it stands for a machine.</summary>
internal static class MachinesCommand
{
    private const int Replicas = 3;

    private static readonly int[] Sizes = [3, 6];

    public static Command Create()
    {
        var percent = BenchOptions.Positive("--percent", "Percent of a core that each node may use", 20);
        var works = new Option<string>("--works")
        {
            Description = "Workloads as for 'compare', comma-separated",
            DefaultValueFactory = _ => "writes-2048,writes-256,transfers-256",
        };
        works.AcceptWords(Work.All.Select(work => work.Name));
        var delay = new Option<int>("--delay-ms") { Description = "Round-trip time between all nodes, and between them and the client" };
        var seconds = BenchOptions.Positive("--seconds", "Measured seconds of each round", 3);
        var rounds = BenchOptions.Positive("--rounds", "Rounds of each workload and cluster; the report shows medians", 3);
        var firstWarmUp = BenchOptions.FirstWarmUp();
        var binary = BenchOptions.Binary();
        var svg = new Option<string?>("--svg") { Description = "File for the chart (SVG)" };
        var command = new Command("machines", "Compares three nodes with six, each with a share of a core. Needs root.")
        {
            percent,
            works,
            delay,
            seconds,
            rounds,
            firstWarmUp,
            binary,
            svg,
        };
        command.SetAction(
            async (parsed, cancellation) =>
            {
                if (parsed.GetValue(delay) > 0 && !DelayLine.HasOwnNetwork)
                {
                    return await DelayLine.RunInOwnNetworkAsync(cancellation);
                }

                using var run = new Run(
                    [.. BenchOptions.Words(parsed.GetValue(works)).Select(name => Work.All.First(work => work.Name == name))],
                    new RoundTime(
                        TimeSpan.FromSeconds(parsed.GetValue(seconds)),
                        TimeSpan.FromSeconds(1),
                        TimeSpan.FromSeconds(parsed.GetValue(firstWarmUp))
                    ),
                    parsed.GetValue(percent) / 100.0,
                    parsed.GetValue(delay) > 0 ? new DelayLine(TimeSpan.FromMilliseconds(parsed.GetValue(delay))) : null
                );
                List<Median> medians = await run.MeasureAsync(
                    Path.GetFullPath(parsed.GetValue(binary)!),
                    parsed.GetValue(rounds),
                    cancellation
                );
                Console.Write(ToTable(medians));
                await BenchOptions.WriteAsync(parsed.GetValue(svg), BarChart.Svg(medians), cancellation);
                return 0;
            }
        );
        return command;
    }

    private static Table ToTable(List<Median> medians)
    {
        var table = new Table(1, "workload", "3 nodes, a second", "6 nodes", "times as many", "p50 / p99 with 6 nodes, ms");
        foreach (Median[] pair in medians.Chunk(Sizes.Length))
        {
            table.Add(
                Work.All.First(work => work.Name == pair[0].Work).Description,
                Table.Rate(pair[0].OperationsPerSecond, pair[0].Errors),
                Table.Rate(pair[1].OperationsPerSecond, pair[1].Errors),
                $"{pair[1].OperationsPerSecond / pair[0].OperationsPerSecond:0.00}",
                Table.Milliseconds(pair[1].P50, pair[1].P99)
            );
        }

        return table;
    }

    private sealed class Run(Work[] works, RoundTime time, double share, DelayLine? delay) : IDisposable
    {
        private readonly List<CoreShare> _shares = [];

        public async Task<List<Median>> MeasureAsync(string binary, int rounds, CancellationToken cancellation)
        {
            await using var clusters = new LoadedClusters();
            foreach (int nodes in Sizes)
            {
                var setup = new LatticeSetup(binary, nodes / Replicas, Verify: true, nodes) { Replicas = Replicas, Cores = 1 };
                LatticePeer peer = clusters.Add($"{nodes} nodes", setup);
                foreach (int port in delay is null ? [] : peer.SiloPorts.Concat(peer.GatewayPorts))
                {
                    DelayLine.Add(port);
                }

                // Within its limit, a node would need minutes to optimize its code.
                await clusters.StartAsync(peer, works, time.FirstWarmUp * nodes / Replicas, cancellation);
                await Patience.UntilAsync(
                    "One replica on each node",
                    () => FindEvenPlacementAsync(peer, nodes, cancellation),
                    cancellation
                );
                _shares.AddRange(Enumerable.Range(1, nodes).Select(node => new CoreShare(peer.Processes[node].Id, share)));
            }

            List<Median> medians = [];
            foreach (Work work in works)
            {
                medians.AddRange(await clusters.MeasureAsync(work, time, rounds, cancellation));
            }

            if (delay is { Packets: 0 } || !_shares.TrueForAll(limit => limit.HasThrottled))
            {
                throw new InvalidOperationException("No packet was delayed, or a node has never reached its share of a core.");
            }

            return medians;
        }

        public void Dispose() => _shares.ForEach(limit => limit.Dispose());

        private static async Task<string?> FindEvenPlacementAsync(LatticePeer peer, int nodes, CancellationToken cancellation)
        {
            if (await peer.StatusAsync(cancellation) is not { } status)
            {
                return null;
            }

            IEnumerable<JsonElement> groups = status.GetProperty("placement").GetProperty("groups").EnumerateArray();
            int[] stored = [.. groups.SelectMany(group => group.GetProperty("nodes").EnumerateArray()).Select(node => node.GetInt32())];
            return stored.Order().SequenceEqual(Enumerable.Range(1, nodes)) ? "" : null;
        }
    }
}
