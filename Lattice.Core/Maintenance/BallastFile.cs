using Lattice.Core.Disk;
using Lattice.Core.Groups;
using Lattice.Core.Startup;

namespace Lattice.Core.Maintenance;

/// <summary>
/// A placeholder file that reserves disk space. Compaction has to write a little before it can free anything, and other processes
/// may have filled the volume. The node creates the file while there is plenty of free space, and deletes it when it needs the
/// space.
/// </summary>
internal sealed class BallastFile(IDisk disk, NodeCoreOptions options)
{
    private const string Name = "reserve";

    private readonly string _path = Path.Combine(options.DataDirectory, Name);
    private readonly Lock _gate = new();

    // Enough for the next log segment, and for a flush of the state.
    private long Size => Math.Min(options.ReserveBytes / 2, 2 * options.Log.SegmentBytes);

    /// <summary>Creates the file if it is missing, and if the volume then still has twice the reserve free.</summary>
    public void Fill(VolumeSpace space)
    {
        lock (_gate)
        {
            if (Size == 0 || space.IsShort || space.FreeBytes - Size < 2 * options.ReserveBytes || disk.Exists(_path))
            {
                return;
            }

            try
            {
                using IDiskFile file = disk.Open(_path, DiskFileMode.Create);
                file.Reserve(Size);
            }
            catch (DiskFullException)
            {
                // Another process was faster. An incomplete file is useless.
                disk.Delete(_path);
            }
        }
    }

    /// <summary>Deletes the file to free its space.</summary>
    public void Delete()
    {
        lock (_gate)
        {
            disk.Delete(_path);
        }
    }

    /// <summary>Deletes the file if the node starts on an almost full volume.</summary>
    public void DeleteIfNeeded()
    {
        if (Size > 0 && disk.Exists(_path) && disk.FreeBytes(options.DataDirectory) < Size)
        {
            Delete();
        }
    }
}
