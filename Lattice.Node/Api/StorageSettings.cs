using Lattice.Node.Settings;
using static Lattice.Node.Settings.SettingDefinition;

namespace Lattice.Silo.Configuration;

/// <summary><c>[storage]</c></summary>
/// <param name="DataDirectory">Data directory of the node.</param>
/// <param name="SyncOnWrite">Whether a write is acknowledged only after a majority has synced it to disk.</param>
/// <param name="MaxSegmentBytes">Size of a segment of the write-ahead log.</param>
/// <param name="SnapshotInterval">Number of log entries between two checkpoints of a group.</param>
/// <param name="KeepSnapshots">Number of snapshot files to keep.</param>
/// <param name="ReserveBytes">Minimum free disk space for accepting writes.</param>
public sealed record StorageSettings(
    string DataDirectory,
    bool SyncOnWrite,
    long MaxSegmentBytes,
    int SnapshotInterval,
    int KeepSnapshots,
    long ReserveBytes
)
{
    /// <summary>Time for which a group keeps the changes of watched keys.</summary>
    public TimeSpan KeepChanges { get; init; } = TimeSpan.FromMinutes(10);

    /// <summary>Size of a group's changes above which the oldest are deleted earlier.</summary>
    public long KeepChangesBytes { get; init; } = 64 << 20;

    internal static IEnumerable<SettingDefinition> Schema =>
        [
            new(
                "storage",
                "data_dir",
                SettingKind.Text,
                (node, paths) => paths.DataOf(node),
                "Data directory of the node, as an absolute path."
            )
            {
                Property = "Storage.DataDirectory",
            },
            Flag(
                "storage",
                "sync_on_write",
                true,
                "true: a write is acknowledged after a majority of the nodes has synced it to disk. false: nodes sync in the "
                    + "background, so the latest writes may be lost if a majority of the nodes loses power."
            ),
            Integer(
                    "storage",
                    "max_wal_size_mb",
                    64,
                    1,
                    1024,
                    "Size in MiB of one file (segment) of the write-ahead log. It does not limit the size of the whole log."
                )
                .In("Storage.MaxSegmentBytes"),
            Integer(
                "storage",
                "snapshot_interval",
                10_000,
                100,
                100_000_000,
                "Number of log entries between two checkpoints of a group. A checkpoint flushes the state to disk and drops old "
                    + "log entries. This many entries stay in the log, so that slow followers can catch up without a snapshot."
            ),
            Integer(
                "storage",
                "keep_snapshots",
                5,
                1,
                1000,
                "Number of snapshot files to keep in snapshots/. If the state exceeds 128 MiB, the node keeps only the newest of "
                    + "the files that it writes automatically; the others come from 'lattice admin snapshot'."
            ),
            Integer(
                "storage",
                "keep_changes_minutes",
                10,
                1,
                10_080,
                "Minutes for which a group keeps the changes of watched keys. An interrupted watch can resume within this time."
            ),
            Integer(
                "storage",
                "keep_changes_mb",
                64,
                1,
                4096,
                "Maximum size in MiB of the changes that a group keeps for watches. Above it, the oldest changes are deleted "
                    + "before keep_changes_minutes have passed."
            ),
            Integer(
                "storage",
                "reserve_mb",
                256,
                0,
                1 << 20,
                "Minimum free space on the volume of the data directory, in MiB. With less, the node rejects writes and hands the "
                    + "groups that it leads to other nodes, until enough space is free again. 0: no minimum."
            ),
        ];
}
