namespace Lattice.Silo.Embedding;

/// <summary><c>[storage]</c>: Log, checkpoints and snapshots.</summary>
public sealed class StorageOptions : OptionsSection
{
    internal StorageOptions() { }

    /// <summary><c>sync_on_write</c>: Whether a write is acknowledged only after a majority has synced it to disk.</summary>
    public bool? SyncOnWrite { get; set; }

    /// <summary><c>max_wal_size_mb</c>: Size of a segment of the write-ahead log, in MiB.</summary>
    public int? MaxWalSizeMb { get; set; }

    /// <summary><c>snapshot_interval</c>: Number of log entries between two checkpoints of a group.</summary>
    public int? SnapshotInterval { get; set; }

    /// <summary><c>keep_snapshots</c>: Number of snapshot files to keep.</summary>
    public int? KeepSnapshots { get; set; }

    /// <summary><c>keep_changes_minutes</c>: Minutes for which a group keeps the changes of watched keys.</summary>
    public int? KeepChangesMinutes { get; set; }

    /// <summary><c>keep_changes_mb</c>: MiB of changes in a group above which the oldest are deleted earlier.</summary>
    public int? KeepChangesMb { get; set; }

    /// <summary><c>reserve_mb</c>: Minimum free space on the volume of the data directory, in MiB.</summary>
    public int? ReserveMb { get; set; }
}
