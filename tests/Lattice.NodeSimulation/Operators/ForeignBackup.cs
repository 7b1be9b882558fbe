using System.Collections.Concurrent;
using Lattice.Archive.Backups;
using Lattice.Simulation.Network;

namespace Lattice.NodeSimulation.Operators;

/// <summary>The backup of another cluster with the same name. Its terms are high, so it would win elections.</summary>
internal static class ForeignBackup
{
    private static readonly ConcurrentDictionary<string, BackupFile> Files = new(StringComparer.Ordinal);

    /// <summary>Its cluster has the same former fault. Otherwise it could have a feature level that the restored node refuses.</summary>
    public static BackupFile With(string? fault) => Files.GetOrAdd(fault ?? "", _ => Take(new FormerFault(fault)));

    private static BackupFile Take(FormerFault fault)
    {
        (var clock, var random) = (new VirtualClock(), new SeededRandom(0));
        ClusterProfile profile = ClusterProfile.Draw(random, nodes: 3) with { Network = LinkQuality.Good, Shards = 2 };
        var cluster = new SimulatedCluster(profile, fault, clock, random, new Trace(clock, sink: null), new Coverage());
        cluster.StartAll();
        for (int round = 0; round < 20; round++)
        {
            clock.RunUntil(clock.Now + VirtualClock.Second);
            foreach (uint group in cluster.Groups)
            {
                cluster.Do((round % 3) + 1, group, loop => loop.TransferLeadership((loop.Node % 3) + 1));
            }
        }

        var manifest = new BackupManifest
        {
            Format = BackupManifest.CurrentFormat,
            Node = 1,
            Cluster = "lattice",
            ClusterId = $"{cluster[1].Process!.Core.Identity.ClusterId:x16}",
            LatticeVersion = "simulated",
            TakenAt = clock.GetUtcNow(),

            // A node would not choose this name.
            Snapshot = "snapshot-1.snap",
            Groups = [],
        };
        return MemoryOutput.Pack(manifest, NodeBackup.Take(cluster[1].Process!).File);
    }
}
