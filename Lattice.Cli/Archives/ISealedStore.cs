using Lattice.Archive.Backups;

namespace Lattice.Cli.Archives;

/// <summary>Where the head and the parts of one <see cref="SealedBackup"/> are.</summary>
internal interface ISealedStore : IDisposable
{
    /// <summary>Returns null if there is no such backup.</summary>
    Task<SealedBackup?> FindAsync();

    /// <summary>Parts are written in the order of their numbers.</summary>
    Task WriteAsync(SealedBackup backup, long number, ArraySegment<byte> part);

    /// <summary>Parts are read in the order of their numbers. Returns null for a missing one.</summary>
    Task<byte[]?> ReadAsync(SealedBackup backup, long number);

    /// <summary>Makes the written parts a backup, atomically and durably.</summary>
    Task CommitAsync(SealedBackup backup);
}
