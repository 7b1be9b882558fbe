using Lattice.Core.Disk;

namespace Lattice.Core.Groups;

/// <summary>
/// Tracks the free space on the node's volume. Below the reserve, clients' writes are rejected. So there is always space for
/// compaction, a snapshot, an orderly shutdown, leader elections and membership changes.
/// </summary>
/// <param name="reserve">Required free space in bytes; 0: no limit.</param>
public sealed class DiskSpace(IDisk disk, string directory, long reserve)
{
    // Writes resume slightly above the reserve. Otherwise every created or deleted file could toggle them.
    private const int MarginShare = 16;

    private VolumeSpace _latest = new(directory, long.MaxValue, long.MaxValue, reserve, IsShort: false);

    /// <summary>Result of the last <see cref="Look"/>. Thread-safe.</summary>
    public VolumeSpace Latest => Volatile.Read(ref _latest);

    public bool IsShort => Latest.IsShort;

    /// <summary>Measures the free space. Not thread-safe.</summary>
    public void Look()
    {
        VolumeSpace before = Latest;
        try
        {
            (long free, long total) = (disk.FreeBytes(directory), disk.TotalBytes(directory));
            long needed = before.IsShort ? reserve + (reserve / MarginShare) : reserve;
            Volatile.Write(ref _latest, new VolumeSpace(directory, free, total, reserve, free < needed));
        }
        catch (IOException)
        {
            // The log reports errors of the volume with their cause.
            Volatile.Write(ref _latest, before);
        }
    }
}

/// <summary>Free space on a node's volume.</summary>
/// <param name="FreeBytes">Free space for unprivileged users.</param>
/// <param name="TotalBytes">Sum of free and used bytes.</param>
/// <param name="ReserveBytes">Free space required for writes.</param>
/// <param name="IsShort">Whether the free space is below the reserve.</param>
public sealed record VolumeSpace(string Directory, long FreeBytes, long TotalBytes, long ReserveBytes, bool IsShort)
{
    /// <summary>Used share of the volume, 0 to 1.</summary>
    internal double UsedRatio => TotalBytes > 0 ? Math.Clamp(1 - ((double)FreeBytes / TotalBytes), 0, 1) : 0;
}
