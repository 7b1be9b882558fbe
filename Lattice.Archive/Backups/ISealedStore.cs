namespace Lattice.Archive.Backups;

/// <summary>
/// Where the head and the parts of one <see cref="SealedBackup"/> are. Disposing it deletes parts that were not committed.
/// </summary>
public interface ISealedStore : IDisposable
{
    /// <summary>Returns null if there is no such backup.</summary>
    SealedBackup? Find();

    /// <summary>Takes the parts in the order of <see cref="SealedWriter"/>.</summary>
    void Write(SealedBackup backup, long number, ArraySegment<byte> part);

    /// <summary>Returns the found or written parts in the order of their numbers, up to the first missing one.</summary>
    IEnumerable<byte[]> Read(SealedBackup backup);

    /// <summary>Makes the written parts a backup, atomically and durably.</summary>
    void Commit(SealedBackup backup);
}
