using System.CommandLine;
using Lattice.Bench.Life;
using Lattice.Bench.Peers.Lattices;

namespace Lattice.Bench;

/// <summary><c>life</c>: runs a cluster's life at a given size.</summary>
internal static class LifeCommand
{
    public static Command Create()
    {
        var size = new Option<double>("--gib")
        {
            Description = "Size of the records. The run needs ten times that on disk",
            DefaultValueFactory = _ => 0.5,
        };
        Option<int> absence = BenchOptions.Positive("--absence", "Seconds for which a node is stopped", 300);
        var memory = new Option<int>("--memory-mb") { Description = "memory_mb of the nodes" };
        Option<string> binary = BenchOptions.Binary();
        var command = new Command(
            "life",
            "Fills, restarts, repairs, splits, backs up, restores and half empties a cluster under light load. "
                + "Fails on a client's error, a wrong status, a needless copy, or space that does not return."
        )
        {
            size,
            absence,
            memory,
            binary,
        };
        command.SetAction(
            async (parsed, cancellation) =>
            {
                using var folder = new ScratchFolder();
                var setup = new LatticeSetup(Path.GetFullPath(parsed.GetValue(binary)!), Shards: 1, Verify: true)
                {
                    MemoryMb = parsed.GetValue(memory),
                };
                await using var peer = new LatticePeer(folder.Path, setup);
                await peer.StartAsync(cancellation);
                var life = new ClusterLife(peer, Path.Combine(folder.Path, "backup.tar.gz"), parsed.GetValue(size), cancellation);
                return await life.RunAsync(TimeSpan.FromSeconds(parsed.GetValue(absence))) ? 0 : 1;
            }
        );
        return command;
    }
}
