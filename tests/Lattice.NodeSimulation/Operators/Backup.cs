using System.Buffers;
using Lattice.Cli.Backup;
using Lattice.Core.Maintenance;
using Lattice.Core.Snapshots;
using Lattice.NodeSimulation.Applications;

namespace Lattice.NodeSimulation.Operators;

/// <summary>A backup as <c>lattice backup</c> has written it.</summary>
/// <param name="File">The snapshot file in the archive.</param>
/// <param name="Period">The time that it took.</param>
/// <param name="History">Number of the history that it belongs to. Each restore of the cluster begins one.</param>
internal sealed record Backup(BackupManifest Manifest, byte[] File, Period Period, int History)
{
    public bool IsWhole => Manifest.PartialNotice is null;

    /// <summary>Number of the entries that it lacks, although a node had applied them before it began.</summary>
    public long Lag { get; init; }

    /// <summary>Replaces the data of a stopped node, as <c>lattice restore</c> does.</summary>
    /// <returns>The nodes that had been removed from the cluster.</returns>
    public IReadOnlySet<int> RestoreTo(Machine machine)
    {
        new NodeBackup(File).Restore(machine);
        using SnapshotFileReader all = SnapshotFile.Open(
            machine.Disk,
            Path.Combine(machine.DataDirectory, "snapshots", SnapshotFile.LatestName)
        );
        IReadOnlySet<int> removed = all.ReadMetadata(all.Sections.First(section => section.Group == 0)).Configuration.Removed;
        if (Manifest.IsOfCluster)
        {
            var share = new ArrayBufferWriter<byte>();
            SnapshotShare.Write(all, machine.Id, newMembers: null, bytes => share.Write(bytes));
            new NodeBackup(share.WrittenSpan.ToArray()).Restore(machine);
        }

        return removed;
    }

    public override string ToString() => $"the backup of {Manifest.Source} at {Manifest.TakenAt:mm:ss.fff} in history {History}";
}
