using Lattice.Archive.Backups;
using Lattice.Core.Catalog;
using Lattice.Core.Replay;
using Lattice.Core.Snapshots;
using Lattice.NodeSimulation.Applications;

namespace Lattice.NodeSimulation.Operators;

/// <summary>A backup as <c>lattice backup</c> has written it.</summary>
/// <param name="Period">The time that it took.</param>
/// <param name="History">Number of the history that it belongs to. Each restore of the cluster begins one.</param>
internal sealed record Backup(BackupManifest Manifest, BackupFile File, Period Period, int History)
{
    public bool IsWhole => Manifest.PartialNotice is null;

    /// <summary>Number of the entries that it lacks, although a node had applied them before it began.</summary>
    public long Lag { get; init; }

    /// <summary>The cluster's catalog when the backup ended; empty for a moment of the archive.</summary>
    public SystemCatalog Catalog { get; init; } = SystemCatalog.Empty;

    /// <summary>Exports a moment of the archive, as <c>lattice restore --at</c> does before it restores it.</summary>
    public static Backup Of(RestoredState state, Period period, int history)
    {
        BackupManifest manifest = BackupManifest.Of(state);
        return new Backup(manifest, MemoryOutput.Pack(manifest, [.. state.Parts().SelectMany(part => part.ToArray())]), period, history);
    }

    /// <summary>Returns the nodes that had been removed from the cluster.</summary>
    public IReadOnlySet<int> FindRemovedNodes()
    {
        using SnapshotFileReader all = BackupReader.Open(File).Snapshot;
        return all.ReadMetadata(all.Sections.First(section => section.Group == 0)).Configuration.Removed;
    }

    public override string ToString() => $"the backup of {Manifest.Source} at {Manifest.TakenAt:mm:ss.fff} in history {History}";
}
