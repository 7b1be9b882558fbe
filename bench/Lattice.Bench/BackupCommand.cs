using System.CommandLine;
using Lattice.Bench.Backups;
using Lattice.Bench.Peers.Lattices;

namespace Lattice.Bench;

/// <summary><c>backup</c>: measures a backup of a large state under load.</summary>
internal static class BackupCommand
{
    public static Command Create()
    {
        var size = new Option<double>("--gib") { Description = "Size of the state", DefaultValueFactory = _ => 1 };
        Option<int> writers = BenchOptions.Positive("--clients", "Clients that write during the backup", 64);
        Option<int> seconds = BenchOptions.Positive("--seconds", "Measured seconds before each backup", 10);
        Option<int> rounds = BenchOptions.Positive("--rounds", "Number of backups, each preceded by a measurement; the median counts", 3);
        Option<string> binary = BenchOptions.Binary();
        var command = new Command(
            "backup",
            "Backs up a large state while clients write. Fails if memory or throughput miss their guaranteed limits."
        )
        {
            size,
            writers,
            seconds,
            rounds,
            binary,
        };
        command.SetAction(
            async (parsed, cancellation) =>
            {
                using var folder = new ScratchFolder();
                var peer = new LatticePeer(
                    folder.Path,
                    new LatticeSetup(Path.GetFullPath(parsed.GetValue(binary)!), Shards: 4, Verify: true)
                );
                await using (peer.ConfigureAwait(false))
                {
                    await peer.StartAsync(cancellation).ConfigureAwait(false);
                    return await BackupSoak
                        .RunAsync(
                            peer,
                            folder.Path,
                            (
                                parsed.GetValue(size),
                                parsed.GetValue(writers),
                                TimeSpan.FromSeconds(parsed.GetValue(seconds)),
                                parsed.GetValue(rounds)
                            ),
                            cancellation
                        )
                        .ConfigureAwait(false)
                        ? 0
                        : 1;
                }
            }
        );
        return command;
    }
}
