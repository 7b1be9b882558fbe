namespace Lattice.Core.Disk;

/// <summary>
/// The entries of a data directory that hold records. A copy, an operator's <c>mkdir</c> or a release up to 0.6.0 may have left them open
/// to other users. The data directory itself keeps its mode: it may be a volume that belongs to root, or have files of other programs.
/// </summary>
internal static class RecordHolders
{
    private static readonly string[] Patterns = ["wal", "state", "snapshots", "divergence*", $"{VolumeSwap.FormerPrefix}*"];

    /// <summary>Closes those that this user owns, and the former data that restores have left beside the directory.</summary>
    public static void Close(string dataDirectory)
    {
        var data = new DirectoryInfo(Path.TrimEndingDirectorySeparator(dataDirectory));
        IEnumerable<FileSystemInfo> inside = Patterns.SelectMany(pattern => Find(data, pattern));
        IEnumerable<FileSystemInfo> beside = data.Parent is { } parent ? Find(parent, $"{data.Name}.{VolumeSwap.FormerPrefix}*") : [];
        foreach (FileSystemInfo entry in inside.Concat(beside))
        {
            OtherUsers.TryExclude(entry.FullName);
        }
    }

    private static IEnumerable<FileSystemInfo> Find(DirectoryInfo directory, string pattern)
    {
        // The node's user can put a link there. A command that runs as root must not change the file to which it leads.
        var options = new EnumerationOptions { AttributesToSkip = FileAttributes.ReparsePoint, IgnoreInaccessible = true };
        return directory.EnumerateFileSystemInfos(pattern, options);
    }
}
