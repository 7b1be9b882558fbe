using System.IO.Enumeration;

namespace Lattice.Core.Disk;

/// <summary>The file system of this machine. Other users cannot read what it creates. Stateless and thread-safe.</summary>
public sealed class PhysicalDisk : IDisk
{
    /// <inheritdoc/>
    public IDirectories Directories { get; } = new PhysicalDirectories();

    /// <inheritdoc/>
    public void CreateDirectory(string path) => PhysicalFile.Guard(path, () => DiskSync.CreateDirectory(path, OtherUsers.ClosedDirectory));

    /// <inheritdoc/>
    public IReadOnlyList<string> List(string directory)
    {
        if (!Directory.Exists(directory))
        {
            return [];
        }

        string[] names = PhysicalFile.Guard(directory, () => Directory.GetFiles(directory));
        for (int i = 0; i < names.Length; i++)
        {
            names[i] = Path.GetFileName(names[i]);
        }

        Array.Sort(names, StringComparer.Ordinal);
        return names;
    }

    /// <inheritdoc/>
    public bool Exists(string path) => File.Exists(path);

    /// <inheritdoc/>
    public IDiskFile Open(string path, DiskFileMode mode) => PhysicalFile.Open(path, mode);

    /// <inheritdoc/>
    public void Rename(string from, string to) => PhysicalFile.Guard(from, () => File.Move(from, to, overwrite: true));

    /// <inheritdoc/>
    public void Delete(string path) => PhysicalFile.Guard(path, () =>
        {
            try
            {
                File.Delete(path);
            }
            catch (DirectoryNotFoundException)
            {
                // The file does not exist either.
            }
        });

    /// <inheritdoc/>
    public void Link(string existing, string name)
    {
        if (OperatingSystem.IsLinux() || OperatingSystem.IsMacOS())
        {
            Posix.Link(existing, name);
        }
        else
        {
            // Unlike a link, a copy is not durable just because the original is.
            File.Copy(existing, name);
            using IDiskFile copy = Open(name, DiskFileMode.ReadWrite);
            copy.Sync();
        }
    }

    /// <inheritdoc/>
    public void SyncDirectory(string directory) => DiskSync.SyncDirectory(directory);

    /// <inheritdoc/>
    public long FreeBytes(string path) => new DriveInfo(path).AvailableFreeSpace;

    /// <inheritdoc/>
    public long TotalBytes(string path)
    {
        // Like df: space reserved for root counts neither as used nor as free.
        var volume = new DriveInfo(path);
        return volume.TotalSize - volume.TotalFreeSpace + volume.AvailableFreeSpace;
    }

    /// <inheritdoc/>
    public long UsedBytes(string directory, string linkName) =>
        // A file that is deleted during the enumeration has the length 0.
        new FileSystemEnumerable<long>(
            directory,
            (ref entry) => entry.IsDirectory || entry.FileName.SequenceEqual(linkName) ? 0 : entry.Length,
            new EnumerationOptions { RecurseSubdirectories = true, AttributesToSkip = FileAttributes.None }
        ).Sum();
}
