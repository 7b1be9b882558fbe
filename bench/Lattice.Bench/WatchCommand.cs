using System.CommandLine;
using Lattice.Bench.Load;
using Lattice.Bench.Peers.Lattices;

namespace Lattice.Bench;

/// <summary><c>watch</c>: measures the delivery of changes to many watchers.</summary>
internal static class WatchCommand
{
    public static Command Create()
    {
        var watchers = BenchOptions.Positive("--watchers", "Number of watchers, each of one key", 10_000);
        var keys = BenchOptions.Positive("--keys", "Number of watched keys", 100);
        var clients = BenchOptions.Positive("--clients", "Number of clients, each with its own connections, that share the watchers", 4);
        var writes = BenchOptions.Positive("--writes", "Writes per second", 1_000);
        var seconds = BenchOptions.Positive("--seconds", "Measured seconds", 15);
        var warmUp = BenchOptions.FirstWarmUp();
        var binary = BenchOptions.Binary();
        var command = new Command("watch", "Measures the delivery of changes to many watchers.")
        {
            watchers,
            keys,
            clients,
            writes,
            seconds,
            warmUp,
            binary,
        };
        command.SetAction(
            async (parsed, cancellation) =>
            {
                using var folder = new ScratchFolder();
                var peer = new LatticePeer(folder.Path, new LatticeSetup(Path.GetFullPath(parsed.GetValue(binary)!), 1, Verify: true, 3));
                await using var ending = peer.ConfigureAwait(false);
                await peer.StartAsync(cancellation).ConfigureAwait(false);
                var time = new RoundTime(TimeSpan.FromSeconds(parsed.GetValue(seconds)), TimeSpan.FromSeconds(parsed.GetValue(warmUp)));
                var load = new WatchLoad(parsed.GetValue(watchers), parsed.GetValue(keys), parsed.GetValue(writes), time);
                await load.RunAsync(peer.Address, parsed.GetValue(clients), cancellation).ConfigureAwait(false);
                Console.Write(load.Report());
            }
        );
        return command;
    }
}
