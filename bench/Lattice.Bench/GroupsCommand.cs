using System.CommandLine;
using Lattice.Bench.Load;
using Lattice.Bench.Peers;
using Lattice.Bench.Peers.Lattices;
using Lattice.Bench.Report;
using Lattice.Bench.Scaling;

namespace Lattice.Bench;

/// <summary><c>groups</c>: loads a cluster with one data group and one with several alternately, with puts and with transactions.</summary>
internal static class GroupsCommand
{
    public static Command Create()
    {
        var groups = BenchOptions.Positive("--groups", "Data groups of the second cluster", 2);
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
                Console.Write(await run.CompareAsync(Path.GetFullPath(parsed.GetValue(binary)!), parsed.GetValue(groups), cancellation));
                return 0;
            }
        );
        return command;
    }

    private sealed record Run(Work[] Works, RoundTime Time, int Rounds, DelayLine? Delay)
    {
        public async Task<Table> CompareAsync(string binary, int groups, CancellationToken cancellation)
        {
            using var firstFolder = new ScratchFolder();
            using var secondFolder = new ScratchFolder();
            await using var one = new LatticePeer(firstFolder.Path, new LatticeSetup(binary, 1, Verify: true));
            await using IStoreClient oneClient = await StartAsync(one, cancellation);
            await using var several = new LatticePeer(secondFolder.Path, new LatticeSetup(binary, groups, Verify: true));
            await using IStoreClient severalClient = await StartAsync(several, cancellation);

            var table = new Table(1, "workload", "1 group, per second", $"{groups} groups", "share", $"p50 / p99 with {groups} groups, ms");
            foreach (Work work in Works)
            {
                List<RoundResult> withOne = [];
                List<RoundResult> withSeveral = [];
                for (int round = 0; round < Rounds; round++)
                {
                    withOne.Add(await MeasureAsync(one, oneClient, work, cancellation));
                    withSeveral.Add(await MeasureAsync(several, severalClient, work, cancellation));
                }

                (Median first, Median second) = (Median.Of(withOne)[0], Median.Of(withSeveral)[0]);
                table.Add(
                    work.Description,
                    Table.Rate(first.OperationsPerSecond, first.Errors),
                    Table.Rate(second.OperationsPerSecond, second.Errors),
                    Table.Percent(second.OperationsPerSecond / first.OperationsPerSecond),
                    Table.Milliseconds(second.P50, second.P99)
                );
            }

            return Delay is { Packets: 0 } ? throw new InvalidOperationException("No packet was delayed.") : table;
        }

        private async Task<IStoreClient> StartAsync(LatticePeer peer, CancellationToken cancellation)
        {
            foreach (int port in Delay is null ? [] : peer.SiloPorts)
            {
                DelayLine.Add(port);
            }

            await peer.StartAsync(cancellation);
            IStoreClient client = await StoreClients.ConnectAsync(peer.Name, peer.Address, cancellation);
            await new Requests(client, Work.Mixed).FillAsync(cancellation);
            foreach (Work work in Works)
            {
                await LoadRound.RunAsync(client, work, new RoundTime(Time.FirstWarmUp / Works.Length, TimeSpan.Zero), cancellation);
            }

            return client;
        }

        private async Task<RoundResult> MeasureAsync(LatticePeer peer, IStoreClient client, Work work, CancellationToken cancellation) =>
            work.Processes > 1
                // New processes need longer to warm up.
                ? await ClientProcesses.RunAsync(peer, work, Time with { WarmUp = 5 * Time.WarmUp }, () => { }, cancellation)
                : Latencies.Join(work.Name, peer.Name, [await LoadRound.RunAsync(client, work, Time, cancellation)], Time.Measured);
    }
}
