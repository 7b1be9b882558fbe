using Lattice.Core.Log;

namespace Lattice.Core.Groups;

/// <summary>Keeps the entries that the archive lacks in the log, but never lets them fill the volume. Thread-safe.</summary>
/// <param name="maxBytes">Size of the log above which nothing is held; 0: there is no archive.</param>
internal sealed class LogHold(long maxBytes, WriteAheadLog log, DiskSpace space)
{
    private volatile IReadOnlyDictionary<uint, ulong> _archived = new Dictionary<uint, ulong>();

    /// <summary>The last archived entry of each group. Of other groups, all entries are held.</summary>
    public IReadOnlyDictionary<uint, ulong> Archived
    {
        set => _archived = value;
    }

    /// <summary>Returns the last entry up to an index that may be dropped.</summary>
    public ulong Limit(uint group, ulong upTo) =>
        maxBytes > 0 && log.FileBytes < Math.Min(maxBytes, space.Latest.FreeBytes - space.Latest.ReserveBytes)
            ? Math.Min(upTo, _archived.GetValueOrDefault(group))
            : upTo;
}
