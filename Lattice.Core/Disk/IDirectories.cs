namespace Lattice.Core.Disk;

/// <summary>The operations of an <see cref="IDisk"/> on whole directories, with which a node's data is locked and replaced.</summary>
public interface IDirectories
{
    bool Exists(string path);

    /// <summary>Returns the names of the directories in a directory, in ordinal order; empty if it does not exist.</summary>
    IReadOnlyList<string> List(string path);

    /// <summary>
    /// Atomically moves a directory or a file to a free name on the same volume. Durable only after
    /// <see cref="IDisk.SyncDirectory"/> of its former parent and of its new one.
    /// </summary>
    void Move(string from, string to);

    /// <summary>
    /// Atomically exchanges the names of two directories with the same parent. Durable only after <see cref="IDisk.SyncDirectory"/>.
    /// </summary>
    /// <returns>False if the file system cannot do that. ext4, xfs, btrfs and tmpfs can.</returns>
    bool TryExchange(string one, string other);

    /// <summary>Deletes a directory with its content, if it exists. A crash may leave any part of it.</summary>
    void Delete(string path);

    /// <summary>
    /// Reserves an existing data directory for this process, and closes its records to other users. It creates the file
    /// <see cref="DataDirectoryLock.FileName"/>.
    /// </summary>
    /// <exception cref="DataDirectoryInUseException">It is reserved already.</exception>
    IDirectoryLock Lock(string path);

    /// <summary>Returns the directory to which a symbolic link leads; any other path as it is.</summary>
    string Resolve(string path);

    bool IsMountPoint(string path);

    /// <inheritdoc cref="FileOwner.TakeFromParent"/>
    void TakeOwnerOfParent(string path);

    /// <inheritdoc cref="FileOwner.Copy"/>
    void CopyOwner(string from, string to);
}

/// <summary>The reservation of a directory. It ends when it is disposed, or with the process.</summary>
public interface IDirectoryLock : IDisposable
{
    /// <summary>Has to be called before the directory is moved or deleted.</summary>
    void AllowRemoval();
}
