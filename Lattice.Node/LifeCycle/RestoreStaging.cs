using System.Globalization;
using Lattice.Core.Disk;
using Lattice.Core.Snapshots;
using Lattice.Core.Startup;

namespace Lattice.Node.LifeCycle;

/// <summary>The directory beside a node's data in which a restore is prepared, and what a crash may leave of it.</summary>
internal sealed class RestoreStaging(NodeSettings settings, IDisk disk)
{
    /// <summary>The data directory. If that is a link to another volume, the link stays and its target is replaced.</summary>
    public string Data { get; } = disk.Directories.Resolve(settings.Storage.DataDirectory);

    public string Prepared => Data + ".restoring";

    private string Parent => Path.GetDirectoryName(Data) ?? Data;

    /// <summary>Checks before a start that no restore was cut short, and makes the last one durable.</summary>
    /// <exception cref="NodeStartException">The node would start without the data that an operator meant it to have.</exception>
    public void PrepareStart()
    {
        if (disk.Exists(Path.Combine(Data, NodeIdentity.FileName)))
        {
            return;
        }

        if (disk.Exists(Path.Combine(Data, "snapshots", SnapshotFile.LatestName)))
        {
            SyncParentIfReadable();
        }
        else if (disk.Directories.Exists(Prepared))
        {
            throw new NodeStartException(
                $"A restore of node {settings.Node} has not ended, and {Data} has no data. Wait for the restore, or repeat it. "
                    + $"To start the node without data, delete {Prepared}. Nothing was changed."
            );
        }
    }

    /// <summary>
    /// Removes the prepared directory. An interrupted restore may have left the node's former data there. Such data has a lock file,
    /// and is kept.
    /// </summary>
    public void Clear(DateTimeOffset now)
    {
        if (disk.Exists(Path.Combine(Prepared, DataDirectoryLock.FileName)))
        {
            disk.Directories.Move(Prepared, NameForFormerData(now));
        }
        else
        {
            disk.Directories.Delete(Prepared);
        }
    }

    /// <summary>Makes the prepared directory the node's data. That is durable after <see cref="SyncParent"/>.</summary>
    /// <returns>The path of the former data.</returns>
    public string? Swap(DateTimeOffset now) => DirectorySwap.Replace(disk.Directories, Prepared, Data, NameForFormerData(now));

    public void SyncParent() => disk.SyncDirectory(Parent);

    /// <summary>
    /// A restore that was killed after its swap has not synced it. A power failure would then bring the former data back, after the node
    /// has acknowledged writes with the new one.
    /// </summary>
    private void SyncParentIfReadable()
    {
        try
        {
            SyncParent();
        }
        catch (IOException e) when (e is not DiskFailedException)
        {
            // The node's user need not have the permission to read that directory.
        }
    }

    private string NameForFormerData(DateTimeOffset now)
    {
        string name = string.Create(CultureInfo.InvariantCulture, $"{Data}.before-restore-{now.UtcDateTime:yyyyMMdd'T'HHmmss'Z'}");
        string free = name;
        for (int number = 2; disk.Directories.Exists(free); number++)
        {
            free = string.Create(CultureInfo.InvariantCulture, $"{name}-{number}");
        }

        return free;
    }
}
