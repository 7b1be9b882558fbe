using System.Globalization;
using Lattice.Core.Disk;
using Lattice.Core.State;

namespace Lattice.Core.Snapshots;

/// <summary>Header of a snapshot file.</summary>
/// <param name="Number">Number in the file name: the sum of the groups' applied indexes.</param>
/// <param name="CreatedMs">Creation time, in milliseconds since 1970.</param>
/// <param name="Node">Id of the node that created it.</param>
/// <param name="ClusterId">Id of the cluster.</param>
/// <param name="ClusterName">Name of the cluster.</param>
public sealed record SnapshotFileInfo(ulong Number, ulong CreatedMs, int Node, ulong ClusterId, string ClusterName);

/// <summary>
/// Snapshot files: the state of all groups of a node in one self-contained file, which can be copied to another node. A file has
/// a header, the blocks of each group's <see cref="GroupSnapshot"/> and a directory of the groups. Each part has a checksum.
/// </summary>
public static class SnapshotFile
{
    /// <summary>Link to the newest snapshot.</summary>
    public const string LatestName = "latest.snap";

    private const string Unfinished = ".new";

    /// <summary>File name of the snapshot with this number.</summary>
    public static string NameOf(ulong number) => string.Create(CultureInfo.InvariantCulture, $"snapshot-{number:D8}.snap");

    /// <summary>
    /// Writes a snapshot file and updates <see cref="LatestName"/>. Both names always refer to complete files, even after a
    /// crash. Deletes unfinished files of earlier attempts. Not thread-safe for the same directory.
    /// </summary>
    /// <param name="disk">The disk.</param>
    /// <param name="directory">The directory; created if missing.</param>
    /// <param name="info">Header of the file.</param>
    /// <param name="groups">The groups, each once. They are read to the end, but not disposed.</param>
    /// <param name="written">Called with the size of the file as it grows.</param>
    /// <returns>Path of the file.</returns>
    /// <exception cref="DiskFullException">No free space; the unfinished file was deleted.</exception>
    /// <exception cref="OperationCanceledException">
    /// <paramref name="written"/> cancelled the snapshot; the unfinished file was deleted.
    /// </exception>
    internal static string Write(
        IDisk disk,
        string directory,
        SnapshotFileInfo info,
        IReadOnlyList<GroupSnapshot> groups,
        Action<long>? written = null
    )
    {
        disk.CreateDirectory(directory);
        RemoveUnfinished(disk, directory);
        string path = Path.Combine(directory, NameOf(info.Number));
        string unfinished = path + Unfinished;
        try
        {
            using (IDiskFile file = disk.Open(unfinished, DiskFileMode.Create))
            {
                SnapshotFileWriter.Write(file, info, groups, written);
                file.Sync();
            }
        }
        catch (Exception e) when (e is DiskFullException or OperationCanceledException)
        {
            disk.Delete(unfinished);
            throw;
        }

        disk.Rename(unfinished, path);

        // The file's own name must be durable before the link, which would otherwise refer to nothing after a crash.
        disk.SyncDirectory(directory);
        string latest = Path.Combine(directory, LatestName);
        disk.Link(path, latest + Unfinished);
        disk.Rename(latest + Unfinished, latest);
        disk.SyncDirectory(directory);
        return path;
    }

    /// <summary>Opens a snapshot file; verifies its header and directory.</summary>
    /// <exception cref="SnapshotCorruptException">The file is damaged, truncated or not a snapshot file.</exception>
    public static SnapshotFileReader Open(IDisk disk, string path) => SnapshotFileReader.Open(disk.Open(path, DiskFileMode.Read), path);

    /// <summary>Like <see cref="Open(IDisk, string)"/>, for a file inside another one. The reader disposes it.</summary>
    /// <param name="file">The file. Its header and its end are read first.</param>
    /// <param name="path">Name of the file in error messages.</param>
    /// <exception cref="SnapshotCorruptException">The file is damaged, truncated or not a snapshot file.</exception>
    public static SnapshotFileReader Open(IDiskFile file, string path) => SnapshotFileReader.Open(file, path);

    /// <summary>Reads a whole snapshot file and verifies its checksums, order and counts.</summary>
    /// <returns>Header of the file.</returns>
    /// <exception cref="SnapshotCorruptException">The file is damaged, truncated or not a snapshot file.</exception>
    internal static SnapshotFileInfo Verify(IDisk disk, string path) => Verify(disk.Open(path, DiskFileMode.Read), path);

    /// <summary>Like <see cref="Verify(IDisk, string)"/>, for a file inside another one. Disposes it.</summary>
    /// <param name="file">The file. Its header and its end are read first, then all of it in order.</param>
    /// <param name="path">Name of the file in error messages.</param>
    /// <exception cref="SnapshotCorruptException">The file is damaged, truncated or not a snapshot file.</exception>
    public static SnapshotFileInfo Verify(IDiskFile file, string path)
    {
        using SnapshotFileReader reader = SnapshotFileReader.Open(file, path);
        foreach (SnapshotSection section in reader.Sections)
        {
            reader.Verify(section);
        }

        return reader.Info;
    }

    /// <summary>Deletes the files of attempts that a crash has interrupted.</summary>
    internal static void RemoveUnfinished(IDisk disk, string directory)
    {
        foreach (string name in disk.List(directory))
        {
            if (name.EndsWith(".snap" + Unfinished, StringComparison.Ordinal))
            {
                disk.Delete(Path.Combine(directory, name));
            }
        }
    }
}
