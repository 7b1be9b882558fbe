namespace Lattice.Archive.Backups;

/// <summary>Where a backup is written. Unless it is committed, disposing it leaves nothing, and an earlier backup unchanged.</summary>
public interface IBackupOutput : IDisposable
{
    /// <summary>Takes the <c>.tar.gz</c>. Its position can be set back into the first megabytes.</summary>
    Stream Content { get; }

    /// <summary>Makes durable what has left the buffers.</summary>
    void Sync();

    /// <summary>Stores all bytes durably, and returns them for a check.</summary>
    BackupFile Finish();

    /// <summary>Gives the backup its address, atomically and durably.</summary>
    void Commit();
}
