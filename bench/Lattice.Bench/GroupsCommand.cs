using System.CommandLine;
using Lattice.Bench.Load;
using Lattice.Bench.Peers.Lattices;
using Lattice.Bench.Report;
using Lattice.Bench.Scaling;

namespace Lattice.Bench;

/// <summary><c>groups</c>: loads a cluster with one data group and others with several in turn, with puts and with transactions.</summary>
internal static class GroupsCommand
{
    public static Command Create()
    {
        var groups = BenchOptions.Numbers("--groups", "Data groups of the further clusters", least: 2, 2);
        var works = new Option<string>("--works")
        {
            Description = "Workloads as for 'compare', comma-separated",
            DefaultValueFactory = _ => string.Join(',', ["writes-64", .. Work.Transactions.Select(work => work.Name)]),
        };
        works.AcceptWords(Work.All.Select(work => work.Name));
        var delay = new Option<int>("--delay-ms") { Description = "Round-trip time between the nodes. Clients reach them without delay" };
        var seconds = BenchOptions.Positive("--seconds", "Measured seconds of each round", 3);
        var rounds = BenchOptions.Positive("--rounds", "Rounds of each workload and cluster; the report shows medians", 3);
        var firstWarmUp = BenchOptions.FirstWarmUp();
        var binary = BenchOptions.Binary();
        var command = new Command("groups", "Measures which share of its throughput a cluster keeps when its data is in several groups.")
        {
            groups,
            works,
            delay,
            seconds,
            rounds,
            firstWarmUp,
            binary,
        };
        command.SetAction(
            async (parsed, cancellation) =>
            {
                if (parsed.GetValue(delay) > 0 && !DelayLine.HasOwnNetwork)
                {
                    return await DelayLine.RunInOwnNetworkAsync(cancellation);
                }

                var run = new Run(
                    [.. BenchOptions.Words(parsed.GetValue(works)).Select(name => Work.All.First(work => work.Name == name))],
                    new RoundTime(
                        TimeSpan.FromSeconds(parsed.GetValue(seconds)),
                        TimeSpan.FromSeconds(1),
                        TimeSpan.FromSeconds(parsed.GetValue(firstWarmUp))
                    ),
                    parsed.GetValue(rounds),
                    parsed.GetValue(delay) > 0 ? new DelayLine(TimeSpan.FromMilliseconds(parsed.GetValue(delay))) : null
                );
                Console.Write(await run.CompareAsync(Path.GetFullPath(parsed.GetValue(binary)!), parsed.GetValue(groups)!, cancellation));
                return 0;
            }
        );
        return command;
    }

    private sealed record Run(Work[] Works, RoundTime Time, int Rounds, DelayLine? Delay)
    {
        public async Task<Table> CompareAsync(string binary, int[] groups, CancellationToken cancellation)
        {
            await using var clusters = new LoadedClusters();
            foreach (int count in groups.Prepend(1))
            {
                await WarmUpAsync(clusters, clusters.Add($"{count}", new LatticeSetup(binary, count, Verify: true)), cancellation);
            }

            var table = new Table(1, "workload", "groups", "a second", "share", "p50 / p99 ms");
            foreach (Work work in Works)
            {
                List<Median> medians = await clusters.MeasureAsync(work, Time, Rounds, cancellation);
                foreach (Median median in medians)
                {
                    table.Add(
                        median == medians[0] ? work.Description : "",
                        median.Peer,
                        Table.Rate(median.OperationsPerSecond, median.Errors),
                        Table.Percent(median.OperationsPerSecond / medians[0].OperationsPerSecond),
                        Table.Milliseconds(median.P50, median.P99)
                    );
                }
            }

            return Delay is { Packets: 0 } ? throw new InvalidOperationException("No packet was delayed.") : table;
        }

        private Task WarmUpAsync(LoadedClusters clusters, LatticePeer peer, CancellationToken cancellation)
        {
            foreach (int port in Delay is null ? [] : peer.SiloPorts)
            {
                DelayLine.Add(port);
            }

            return clusters.StartAsync(peer, Works, Time.FirstWarmUp, cancellation);
        }
    }
}
