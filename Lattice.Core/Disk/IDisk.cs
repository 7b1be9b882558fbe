namespace Lattice.Core.Disk;

/// <summary>
/// The file system operations of the log and the snapshots. The state of each one after a crash is defined, so that the simulator
/// can violate every guarantee that a real disk does not give. Paths are absolute.
/// </summary>
public interface IDisk
{
    IDirectories Directories { get; }

    /// <summary>Creates the directory and its parents; the entry is durable on return.</summary>
    void CreateDirectory(string path);

    /// <summary>
    /// Returns the names (not paths) of the files in a directory, in ordinal order; empty if the directory does not exist.
    /// </summary>
    IReadOnlyList<string> List(string directory);

    bool Exists(string path);

    /// <summary>Opens an existing file, or creates a new one. Creation fails if the file exists.</summary>
    /// <exception cref="IOException">The file does not exist, or exists already, or the disk failed.</exception>
    /// <exception cref="DiskFullException">There is no space for a new file.</exception>
    IDiskFile Open(string path, DiskFileMode mode);

    /// <summary>Renames a file within its directory and replaces the target. Durable only after <see cref="SyncDirectory"/>.</summary>
    void Rename(string from, string to);

    /// <summary>
    /// Creates a hard link in the same directory; its name must be free. On a file system without links, creates a copy instead.
    /// Durable only after <see cref="SyncDirectory"/>.
    /// </summary>
    void Link(string existing, string name)
    {
        using IDiskFile source = Open(existing, DiskFileMode.Read);
        using IDiskFile copy = Open(name, DiskFileMode.Create);
        byte[] buffer = new byte[1 << 20];
        long offset = 0;
        for (int read = source.Read(0, buffer); read > 0; read = source.Read(offset, buffer))
        {
            copy.Write(offset, buffer.AsSpan(0, read));
            offset += read;
        }

        copy.Sync();
    }

    /// <summary>Deletes the file if it exists. Durable only after <see cref="SyncDirectory"/>.</summary>
    void Delete(string path);

    /// <summary>Makes created, renamed and deleted files of the directory durable.</summary>
    void SyncDirectory(string directory);

    /// <summary>Free space for an unprivileged user on the volume of the path, in bytes.</summary>
    long FreeBytes(string path);

    /// <summary>Capacity of that volume for an unprivileged user, in bytes: used and free space.</summary>
    long TotalBytes(string path);

    /// <summary>Size of all files below a directory, in bytes; 0 if the disk does not count them.</summary>
    /// <param name="directory">The directory.</param>
    /// <param name="linkName">Files with this name do not count, because it is the second name of another one.</param>
    long UsedBytes(string directory, string linkName) => 0;
}

public enum DiskFileMode
{
    /// <summary>Existing file, for reading.</summary>
    Read,

    /// <summary>Existing file, for reading and writing.</summary>
    ReadWrite,

    /// <summary>New file, for reading and writing.</summary>
    Create,
}

/// <summary>An open file. Reads may run concurrently with one writer.</summary>
public interface IDiskFile : IDisposable
{
    long Length { get; }

    /// <summary>
    /// Reads up to <c>buffer.Length</c> bytes at the offset. Returns the number of bytes read, which is lower only at the end of
    /// the file.
    /// </summary>
    int Read(long offset, Span<byte> buffer);

    /// <summary>
    /// Advises the system to drop the durable pages of the file from the page cache, so that the next read comes from the disk.
    /// </summary>
    void DropPageCache() { }

    /// <summary>Writes all bytes at the offset. Not durable before <see cref="Sync"/>.</summary>
    /// <exception cref="DiskFullException">The volume is full; any prefix may have been written.</exception>
    void Write(long offset, ReadOnlySpan<byte> data);

    /// <summary>
    /// Writes all bytes at the offset, after which the file must contain only zeros, like the end of a log in a preallocated file.
    /// Such writes may bypass the page cache. Not durable before <see cref="Sync"/>.
    /// </summary>
    /// <exception cref="DiskFullException">The volume is full; any prefix may have been written.</exception>
    void Append(long offset, ReadOnlySpan<byte> data) => Write(offset, data);

    /// <summary>Allocates blocks and extends the file with zeros, so that later writes change no metadata.</summary>
    /// <exception cref="DiskFullException">The volume is full.</exception>
    void Preallocate(long length);

    /// <summary>Allocates disk space that reads as zeros, without writing to it. Some file systems leave the file as it is.</summary>
    /// <exception cref="DiskFullException">The volume is full.</exception>
    void Reserve(long length) => Preallocate(length);

    /// <summary>Sets the length. A longer file is extended with zeros.</summary>
    void Truncate(long length);

    /// <summary>Makes all writes durable (<c>fdatasync</c>). After a failure the file must not be used again.</summary>
    /// <exception cref="DiskFailedException">The sync failed. It is unknown which of the earlier writes are durable.</exception>
    void Sync();
}

/// <summary>Thrown when the volume is full. The write may be retried when there is free space.</summary>
public sealed class DiskFullException(string message, Exception? inner = null) : IOException(message, inner);

/// <summary>Thrown when the disk failed and its data can no longer be trusted. A node whose log is there has to stop.</summary>
public sealed class DiskFailedException(string message, Exception? inner = null) : IOException(message, inner);
