using System.CommandLine;
using System.Globalization;
using Lattice.Bench.Backups;
using Lattice.Bench.Overload;
using Lattice.Bench.Peers.Lattices;
using Lattice.Bench.Report;
using Lattice.Client;

namespace Lattice.Bench;

/// <summary><c>overload</c>: offers multiples of the capacity to three nodes with two groups, beside a caller that needs little.</summary>
internal static class OverloadCommand
{
    private static readonly TimeSpan CapacityTime = TimeSpan.FromSeconds(12);
    private static readonly TimeSpan MemoryInterval = TimeSpan.FromMilliseconds(200);
    private static readonly int[] Nodes = [1, 2, 3];

    public static Command Create()
    {
        var works = new Option<string>("--works")
        {
            Description = "Kinds of requests, comma-separated",
            DefaultValueFactory = _ => string.Join(',', FloodWork.All.Select(work => work.Name)),
        };
        works.AcceptWords(FloodWork.All.Select(work => work.Name));
        var factors = BenchOptions.Numbers("--factors", "Multiples of the capacity", least: 1, 1, 2, 4, 10);
        var seconds = BenchOptions.Positive("--seconds", "Duration of each load; more than the timeout of a request", 14);
        var memory = BenchOptions.Positive("--memory-mb", "memory_mb of the nodes", 1024);
        var binary = BenchOptions.Binary();
        var command = new Command("overload", "Offers more requests than a cluster can serve, through the client and through HTTP.")
        {
            works,
            factors,
            seconds,
            memory,
            binary,
        };
        command.SetAction(
            async (parsed, cancellation) =>
            {
                using var folder = new ScratchFolder();
                var setup = new LatticeSetup(Path.GetFullPath(parsed.GetValue(binary)!), 2, Verify: true)
                {
                    MemoryMb = parsed.GetValue(memory),
                };
                await using var nodes = new LatticePeer(folder.Path, setup) { ServesHttp = true };
                await nodes.StartAsync(cancellation);
                LatticeClient client = await LatticeClient.ConnectAsync(nodes.Address.Split(',', 2)[1], cancellation);
                await using var library = new LibraryFlood(client);
                await FloodWork.FillAsync(client);

                using var light = new LightCaller(nodes.HttpAddress(1));
                var run = new Run(nodes, light, parsed.GetValue(factors)!, TimeSpan.FromSeconds(parsed.GetValue(seconds)));
                foreach (FloodWork work in FloodWork.All.IntersectBy(BenchOptions.Words(parsed.GetValue(works)), work => work.Name))
                {
                    await run.MeasureAsync(work, library);
                    await using var http = new HttpFlood(nodes.HttpAddress(1));
                    await run.MeasureAsync(work, http);
                }

                Console.Write(run.Table);
            }
        );
        return command;
    }

    private sealed class Run(LatticePeer nodes, LightCaller light, int[] factors, TimeSpan time)
    {
        public Table Table { get; } =
            new(
                2,
                "requests",
                "through",
                "capacity/s",
                "offered",
                "sent",
                "completed",
                "rejected",
                "failed",
                "light p99 ms",
                "MiB",
                "elections"
            );

        public async Task MeasureAsync(FloodWork work, IFloodClient client)
        {
            // The first measurement only lets the JIT compiler finish.
            await NewFlood().MeasureCapacityAsync(work.Callers, 2 * CapacityTime);
            double capacity = await NewFlood().MeasureCapacityAsync(work.Callers, CapacityTime);
            foreach (int factor in factors)
            {
                long termsBefore = await SumTermsAsync();
                var memory = new MemoryPeak();
                using IDisposable watching = memory.Watch(() => Nodes.Max(nodes.ResidentBytes), () => true, MemoryInterval);
                await light.TakeAsync();
                FloodResult result = await NewFlood().OfferAsync(factor * capacity, client.MaxOpenRequests, time);
                (int p99Ms, int failedReads) = await light.TakeAsync();
                string[] row =
                [
                    factor == factors[0] ? work.Name : "",
                    factor == factors[0] ? client.Name : "",
                    factor == factors[0] ? $"{capacity:N0}" : "",
                    $"{factor} ×",
                    $"{result.Sent / capacity:0.0} ×",
                    Table.Percent(result.Completed / capacity),
                    $"{result.Rejected:N0}",
                    $"{result.Failed:N0}",
                    Table.Rate(p99Ms, failedReads),
                    $"{memory.Bytes >> 20:N0}",
                    $"{await SumTermsAsync() - termsBefore}",
                ];
                Table.Add(row);
                await Console.Error.WriteLineAsync(string.Join(" | ", row));
            }

            Flood NewFlood() => new(() => work.SendAsync(client));
        }

        /// <summary>Each election raises the term of a group.</summary>
        private async Task<long> SumTermsAsync()
        {
            using var http = new HttpClient();
            string metrics = await http.GetStringAsync(new Uri($"http://{nodes.MetricsAddress(1)}/metrics"));
            long[] terms =
            [
                .. metrics
                    .Split('\n')
                    .Where(line => line.StartsWith("lattice_group_term{", StringComparison.Ordinal))
                    .Select(line => long.Parse(line.Split("} ")[1].Split(' ')[0], CultureInfo.InvariantCulture)),
            ];
            return terms.Length > 0 ? terms.Sum() : throw new InvalidOperationException("Node 1 has no metric lattice_group_term.");
        }
    }
}
