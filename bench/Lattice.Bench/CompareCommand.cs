using System.CommandLine;
using Lattice.Bench.Load;
using Lattice.Bench.Peers;
using Lattice.Bench.Peers.Lattices;
using Lattice.Bench.Report;

namespace Lattice.Bench;

/// <summary><c>compare</c>: runs the same workloads on all peers alternately.</summary>
internal static class CompareCommand
{
    public static Command Create()
    {
        var works = new Option<string>("--works")
        {
            Description = $"Workloads, comma-separated: {string.Join(", ", Work.All.Select(w => w.Name))}",
            DefaultValueFactory = _ =>
                string.Join(',', Work.All.Except([.. Work.Large, .. Work.Transactions, .. Work.Crowds]).Select(w => w.Name)),
        };
        var peers = new Option<string>("--peers")
        {
            Description = $"Peers, comma-separated: {string.Join(", ", StoreClients.Names)}",
            DefaultValueFactory = _ => "lattice,etcd",
        };
        var seconds = BenchOptions.Positive("--seconds", "Measured seconds of each round", 10);
        var warmUp = BenchOptions.Positive("--warm-up", "Unmeasured seconds before each round", 3);
        var firstWarmUp = BenchOptions.FirstWarmUp();
        var rounds = BenchOptions.Positive("--rounds", "Rounds per workload and peer; the report shows medians", 5);
        var shards = BenchOptions.Positive("--shards", "Number of Lattice's data groups", 1);
        var nodes = BenchOptions.Positive("--nodes", "Number of Lattice's nodes", 3);
        var verify = new Option<bool>("--verify")
        {
            Description = "Whether Lattice verifies writes before it acknowledges them",
            DefaultValueFactory = _ => true,
        };
        var kill = new Option<bool>("--kill-leaders") { Description = "Instead of the workloads, kill and pause the leader in each round" };
        var secured = BenchOptions.Secured();
        var binary = BenchOptions.Binary();
        var other = new Option<string?>("--other") { Description = $"Binary of the peer {LatticePeer.OtherName}; by default the same" };
        var otherMemory = new Option<int>("--other-memory-mb") { Description = $"memory_mb of the peer {LatticePeer.OtherName}" };
        var otherUnverified = new Option<bool>("--other-unverified") { Description = $"Turn verification off in {LatticePeer.OtherName}" };
        var json = new Option<string?>("--json") { Description = "File for the results as JSON" };
        var svg = new Option<string?>("--svg") { Description = "File for the chart (SVG)" };
        works.AcceptWords(Work.All.Select(w => w.Name));
        peers.AcceptWords(StoreClients.Names);
        var command = new Command("compare", "Compares the peers under the same workloads with durable writes.")
        {
            works,
            peers,
            seconds,
            warmUp,
            firstWarmUp,
            rounds,
            shards,
            nodes,
            verify,
            kill,
            secured,
            binary,
            other,
            otherMemory,
            otherUnverified,
            json,
            svg,
        };
        command.SetAction(
            async (parsed, cancellation) =>
            {
                var setup = new LatticeSetup(
                    Path.GetFullPath(parsed.GetValue(binary)!),
                    parsed.GetValue(shards),
                    parsed.GetValue(verify),
                    parsed.GetValue(nodes)
                )
                {
                    HasTls = parsed.GetValue(secured),
                };
                LatticeSetup otherSetup = setup with
                {
                    Binary = Path.GetFullPath(parsed.GetValue(other) ?? setup.Binary),
                    MemoryMb = parsed.GetValue(otherMemory),
                    Verify = setup.Verify && !parsed.GetValue(otherUnverified),
                };
                var time = new RoundTime(
                    TimeSpan.FromSeconds(parsed.GetValue(seconds)),
                    TimeSpan.FromSeconds(parsed.GetValue(warmUp)),
                    TimeSpan.FromSeconds(parsed.GetValue(firstWarmUp))
                );
                List<Work> chosen = parsed.GetValue(kill)
                    ? []
                    : [.. BenchOptions.Words(parsed.GetValue(works)).Select(name => Work.All.First(w => w.Name == name))];
                using var folder = new ScratchFolder();
                var started = new List<IPeer>();
                try
                {
                    foreach (string name in BenchOptions.Words(parsed.GetValue(peers)))
                    {
                        LatticeSetup own = name == LatticePeer.OtherName ? otherSetup : setup;
                        started.Add(StoreClients.Create(name, Path.Combine(folder.Path, name), own));
                        await started[^1].StartAsync(cancellation).ConfigureAwait(false);
                        Console.Error.WriteLine($"{name}: {started[^1].Description}");
                    }

                    RunReport report = await Comparison
                        .RunAsync(started, chosen, time, parsed.GetValue(rounds), parsed.GetValue(kill), Console.Error, cancellation)
                        .ConfigureAwait(false);
                    Console.Write(report.ToTable());
                    await BenchOptions.WriteAsync(parsed.GetValue(json), report.Json(), cancellation).ConfigureAwait(false);
                    await BenchOptions.WriteAsync(parsed.GetValue(svg), BarChart.Svg(report.Medians), cancellation).ConfigureAwait(false);
                }
                finally
                {
                    foreach (IPeer peer in started)
                    {
                        await peer.DisposeAsync().ConfigureAwait(false);
                    }
                }
            }
        );
        return command;
    }
}
