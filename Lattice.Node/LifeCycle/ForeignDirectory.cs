using Lattice.Core.Disk;
using Lattice.Core.Reports;
using Lattice.Core.Startup;
using Lattice.Node.Standby;
using Lattice.Node.Withdrawals;

namespace Lattice.Node.LifeCycle;

/// <summary>
/// Recognizes a <c>data_dir</c> that is not the directory of a node. A restore moves the whole directory aside. After a wrong path, that
/// could be the parent of other nodes' data.
/// </summary>
internal static class ForeignDirectory
{
    private const int MostNamesShown = 3;

    private static readonly string[] FilesOfNode =
    [
        NodeIdentity.FileName,
        NodeIdentity.FileName + SmallFiles.Unfinished,
        StandbyFile.Name,
        WithdrawalFile.Name,
    ];

    // A data directory that has lost its identity file still has one of these folders.
    private static readonly string[] FoldersOfNode = ["wal", "state", "snapshots", DivergedData.FolderName];

    /// <exception cref="RestoreException">The directory has files, and they are not those of a node.</exception>
    public static void ThrowIfForeign(NodeSettings settings, IDisk disk)
    {
        string data = settings.Storage.DataDirectory;
        if (FindForeignNames(disk, data) is [_, ..] names)
        {
            string shown = string.Join(", ", names.Take(MostNamesShown)) + (names.Length > MostNamesShown ? ", …" : "");
            throw new RestoreException(
                $"{data} is not the data directory of a node: it contains {shown}. Set [storage] data_dir in {settings.File} "
                    + $"to the directory of node {settings.Node}, or to a new or empty one. Nothing was changed."
            );
        }
    }

    /// <summary>Returns no name for the directory of a node, and for an empty one.</summary>
    private static string[] FindForeignNames(IDisk disk, string data)
    {
        string[] files = [.. disk.List(data).Where(name => !VolumeSwap.Stays(name))];
        if (files.Intersect(FilesOfNode, StringComparer.Ordinal).Any() || new VolumeSwap(disk, data).IsUnfinished)
        {
            return [];
        }

        string[] folders = [.. disk.Directories.List(data).Where(name => !VolumeSwap.Stays(name))];
        string[] otherNodes = [.. folders.Where(name => disk.Exists(Path.Combine(data, name, NodeIdentity.FileName)))];
        if (otherNodes.Length > 0)
        {
            return otherNodes;
        }

        return folders.Intersect(FoldersOfNode, StringComparer.Ordinal).Any() ? [] : [.. folders, .. files];
    }
}
