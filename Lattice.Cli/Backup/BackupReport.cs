using Lattice.Archive.Backups;

namespace Lattice.Cli.Backup;

/// <summary>
/// JSON output of <c>lattice backup</c> and <c>lattice backup verify</c>, documented in <c>docs/json-output.md</c>. Fields may be added,
/// never changed or removed.
/// </summary>
/// <param name="File">Path of the backup.</param>
/// <param name="Bytes">Size of the backup.</param>
/// <param name="SnapshotBytes">Size of the snapshot in it.</param>
/// <param name="Backup">Its manifest.</param>
/// <param name="Seconds">Duration of the command.</param>
internal sealed record BackupReport(string File, long Bytes, long SnapshotBytes, BackupManifest Backup, double Seconds);

/// <summary>
/// JSON output of <c>lattice restore</c>, documented in <c>docs/json-output.md</c>. Fields may be added, never changed or removed.
/// </summary>
/// <param name="Node">Id of the restored node.</param>
/// <param name="File">Path of the backup.</param>
/// <param name="Backup">Manifest of the backup.</param>
/// <param name="DataDirectory">Data directory of the node.</param>
/// <param name="Aside">Path of the former data; null if there was none.</param>
internal sealed record RestoreReport(int Node, string File, BackupManifest Backup, string DataDirectory, string? Aside)
{
    /// <summary>
    /// Voters of the restored state. If all nodes are restored, they elect a leader only when all of these have started.
    /// </summary>
    public IReadOnlyList<int> Members { get; init; } = [];

    /// <summary>The groups that the node got.</summary>
    public IReadOnlyList<uint> Groups { get; init; } = [];
}
