using System.CommandLine;
using System.Diagnostics;
using Lattice.Bench.Peers;
using Lattice.Bench.Peers.Etcd;
using Lattice.Bench.Peers.Lattices;

namespace Lattice.Bench;

/// <summary><c>etcd-watch</c>: compares the watch fan-out of the etcd endpoint with that of etcd, in alternating rounds.</summary>
internal static class EtcdWatchCommand
{
    public static Command Create()
    {
        var streams = BenchOptions.Positive("--streams", "Watch streams, spread over the nodes", 100);
        var watchers = BenchOptions.Positive("--watchers", "Watchers of each stream, all of one key", 10);
        var writers = BenchOptions.Positive("--writers", "Concurrent puts", 16);
        var puts = BenchOptions.Positive("--puts", "Puts of each round", 1000);
        var rounds = BenchOptions.Positive("--rounds", "Measured rounds of each peer", 5);
        var warmUp = BenchOptions.FirstWarmUp();
        var binary = BenchOptions.Binary();
        var command = new Command("etcd-watch", "Compares the watch fan-out of the etcd endpoint with etcd's.")
        {
            streams,
            watchers,
            writers,
            puts,
            rounds,
            warmUp,
            binary,
        };
        command.SetAction(
            async (parsed, cancellation) =>
            {
                var work = new WatchFanOut(
                    parsed.GetValue(streams),
                    parsed.GetValue(watchers),
                    parsed.GetValue(writers),
                    parsed.GetValue(puts)
                );
                using var folder = new ScratchFolder();
                await using var lattice = new LatticeEtcdPeer(
                    folder.Path,
                    new LatticeSetup(Path.GetFullPath(parsed.GetValue(binary)!), 1, Verify: true)
                );
                await using var etcd = new EtcdPeer(folder.Path);
                await CompareAsync([lattice, etcd], work, parsed.GetValue(rounds), parsed.GetValue(warmUp), cancellation);
            }
        );
        return command;
    }

    private static async Task CompareAsync(IPeer[] peers, WatchFanOut work, int rounds, int warmUpSeconds, CancellationToken cancellation)
    {
        foreach (IPeer peer in peers)
        {
            await peer.StartAsync(cancellation);
            for (long began = Stopwatch.GetTimestamp(); Stopwatch.GetElapsedTime(began).TotalSeconds < warmUpSeconds; )
            {
                await work.RunAsync(peer.Address, cancellation);
            }
        }

        var results = new List<(string Peer, double Rate)>();
        foreach (IPeer peer in Enumerable.Range(0, rounds).SelectMany(_ => peers))
        {
            results.Add((peer.Name, await work.RunAsync(peer.Address, cancellation)));
        }

        foreach (IGrouping<string, double> rates in results.GroupBy(result => result.Peer, result => result.Rate))
        {
            Console.WriteLine(
                $"{rates.Key}: median {rates.Order().ElementAt(rounds / 2):N0} events/s ({rates.Min():N0} to {rates.Max():N0})"
            );
        }
    }
}
