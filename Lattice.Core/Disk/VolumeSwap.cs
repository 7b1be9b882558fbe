namespace Lattice.Core.Disk;

/// <summary>
/// Replaces the content of a directory that cannot be renamed, because it is a mount point. That takes many steps, so a marker file says
/// that the content is neither the former nor the new one.
/// </summary>
public sealed class VolumeSwap(IDisk disk, string directory)
{
    internal const string PreparedName = "restoring";
    public const string FormerPrefix = "before-restore-";
    internal const string MarkerName = "restore-unfinished";

    private const int MaxNameBytes = 255;

    public string Prepared => Path.Combine(directory, PreparedName);

    /// <summary>Whether a swap was interrupted. Only another one ends that.</summary>
    public bool IsUnfinished => disk.Exists(Marker);

    private string Marker => Path.Combine(directory, MarkerName);

    /// <summary>Whether a name in the directory belongs to the swaps or to the volume, and not to the content.</summary>
    public static bool Stays(string name) =>
        name is PreparedName or "lost+found" or DataDirectoryLock.FileName
        || name.StartsWith(FormerPrefix, StringComparison.Ordinal)
        || name.StartsWith(MarkerName, StringComparison.Ordinal);

    /// <summary>Durably replaces the content by that of <see cref="Prepared"/>.</summary>
    /// <param name="nameForFormer">A free name that begins with <see cref="FormerPrefix"/>. An interrupted swap keeps its own.</param>
    /// <returns>The folder with the former content; null if there was none.</returns>
    public string? Run(string nameForFormer)
    {
        string name = disk.ReadText(Marker, MaxNameBytes) ?? nameForFormer;
        string former = Path.Combine(directory, name);
        disk.ReplaceText(Marker, name);
        MoveAside(former);
        foreach (string entry in EntriesOf(Prepared))
        {
            disk.Directories.Move(Path.Combine(Prepared, entry), Path.Combine(directory, entry));
        }

        disk.SyncDirectory(Prepared);
        disk.SyncDirectory(directory);
        disk.Directories.Delete(Prepared);
        disk.Delete(Marker);
        disk.SyncDirectory(directory);
        return disk.Directories.Exists(former) ? former : null;
    }

    private void MoveAside(string former)
    {
        if (EntriesOf(directory).Where(entry => !Stays(entry)).ToArray() is not [_, ..] content)
        {
            return;
        }

        disk.CreateDirectory(former);
        disk.Directories.CopyOwner(directory, former);
        disk.SyncDirectory(directory);
        string[] taken = EntriesOf(former);
        foreach (string entry in content)
        {
            // If the name is taken, an interrupted swap has put this entry here.
            string free = Enumerable.Range(1, taken.Length + 1).Select(n => n == 1 ? entry : $"{entry}-{n}").Except(taken).First();
            disk.Directories.Move(Path.Combine(directory, entry), Path.Combine(former, free));
        }

        disk.SyncDirectory(former);
        disk.SyncDirectory(directory);
    }

    private string[] EntriesOf(string folder) => [.. disk.Directories.List(folder), .. disk.List(folder)];
}
