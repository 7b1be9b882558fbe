using System.Globalization;
using Lattice.Core.Disk;
using Lattice.Core.Snapshots;
using Lattice.Core.Startup;

namespace Lattice.Node.LifeCycle;

/// <summary>
/// The directory in which a restore is prepared, and what a crash may leave of it. It is beside the node's data, or within it if that is a
/// volume of its own.
/// </summary>
internal sealed class RestoreStaging(NodeSettings settings, IDisk disk)
{
    /// <summary>The data directory. If that is a link to another volume, the link stays and its target is replaced.</summary>
    public string Data { get; } = disk.Directories.Resolve(settings.Storage.DataDirectory);

    public string Prepared => Volume?.Prepared ?? Data + ".restoring";

    /// <summary>The beginning of the paths under which former data is kept.</summary>
    public string FormerPrefix => Volume is null ? $"{Data}.{VolumeSwap.FormerPrefix}" : Path.Combine(Data, VolumeSwap.FormerPrefix);

    /// <summary>Whether an interrupted restore has moved only a part of the files.</summary>
    public bool IsHalfSwapped => new VolumeSwap(disk, Data).IsUnfinished;

    // A swap that was interrupted there is also completed after the data was copied to another place.
    private VolumeSwap? Volume => field ??= IsHalfSwapped || disk.Directories.IsMountPoint(Data) ? new VolumeSwap(disk, Data) : null;

    private string Parent => Path.GetDirectoryName(Data) ?? Data;

    /// <summary>Returns the directories with data that earlier restores have kept, including interrupted ones.</summary>
    public IEnumerable<string> ListFormerData()
    {
        string folder = Volume is null ? Parent : Data;
        return disk
            .Directories.List(folder)
            .Select(name => Path.Combine(folder, name))
            .Where(path => path.StartsWith(FormerPrefix, StringComparison.Ordinal));
    }

    /// <summary>Checks before a start that no restore was cut short, and makes the last one durable.</summary>
    /// <exception cref="NodeStartException">The node would start without the data that an operator meant it to have.</exception>
    public void PrepareStart()
    {
        if (IsHalfSwapped)
        {
            throw new NodeStartException(
                $"A restore of node {settings.Node} has not ended, and {Data} has only a part of its files. Wait for the restore, or "
                    + "repeat it. Nothing was changed."
            );
        }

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
    public string? Swap(DateTimeOffset now) =>
        Volume is { } volume
            ? volume.Run(Path.GetFileName(NameForFormerData(now)))
            : DirectorySwap.Replace(disk.Directories, Prepared, Data, NameForFormerData(now));

    public void SyncParent() => disk.SyncDirectory(Volume is null ? Parent : Data);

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
        string name = string.Create(CultureInfo.InvariantCulture, $"{FormerPrefix}{now.UtcDateTime:yyyyMMdd'T'HHmmss'Z'}");
        string free = name;
        for (int number = 2; disk.Directories.Exists(free); number++)
        {
            free = string.Create(CultureInfo.InvariantCulture, $"{name}-{number}");
        }

        return free;
    }
}
