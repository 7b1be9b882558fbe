using Lattice.Core.Storage;

namespace Lattice.Node.Settings;

/// <summary>Divides <c>memory_mb</c> among the caches, write buffers and queues. The rest is for the runtime.</summary>
/// <param name="Bytes">Memory of the node.</param>
public readonly record struct MemoryBudget(long Bytes)
{
    private const long MiB = 1 << 20;

    /// <summary>Size of a memtable before RocksDB. A node has up to nine, and usually five.</summary>
    public long MemTableBytes => Math.Clamp(Bytes / 128, MiB, 8 * MiB);

    public long EntryCacheBytes => Math.Clamp(Bytes / 64, 4 * MiB, 32 * MiB);

    /// <summary>The index of the log takes 32 bytes for each entry, so this is a sixteenth of the memory.</summary>
    public long MaxHeldEntries => Bytes / 512;

    public long RecordCacheBytes => Math.Max(Bytes / 32, 4 * MiB);

    /// <summary>The table takes this only as the records grow. A head needs 60 to 110 bytes.</summary>
    public long HeadTableBytes => Math.Max(4 * MiB, (Bytes - (256 * MiB)) / 3);

    /// <summary>Writes that wait in all data groups together.</summary>
    public long WaitingWriteBytes => Math.Max(Bytes / 16, 16 * MiB);

    /// <summary>Messages that wait for all peers together.</summary>
    public long OutboxBytes => Math.Max(Bytes / 8, 48 * MiB);

    /// <summary>Requests and replies of all clients, above which each connection is slowed down.</summary>
    public long ConnectionBytes => Math.Clamp(Bytes / 16, 16 * MiB, 64 * MiB);

    public static MemoryBudget Of(NodeSettings settings) =>
        Of(settings.Performance.MemoryBytes, GC.GetGCMemoryInfo().TotalAvailableMemoryBytes);

    /// <summary>Without a setting, a node takes a small machine or container for itself, and a quarter of a large one.</summary>
    /// <param name="configured">The setting; 0 if there is none.</param>
    /// <param name="available">Memory of the machine, or the part of the container's limit that .NET may use.</param>
    internal static MemoryBudget Of(long configured, long available) =>
        new(configured > 0 ? configured : Math.Max(available / 4, Math.Min(available, 2048 * MiB)));

    /// <param name="descriptors">Number of files that the process may open.</param>
    public RocksDbOptions State(int descriptors) =>
        new()
        {
            MemtableBytes = Math.Clamp(Bytes / 32, 8 * MiB, 64 * MiB),
            BlockCacheBytes = Math.Max(8 * MiB, (Bytes - (256 * MiB)) / 8),

            // The runtime and its code take about 128 MiB. The last quarter is for queues that fill faster than the cache can shrink.
            SharedBytes = (Bytes * 3 / 4) - (192 * MiB),

            // An open file of 64 MiB keeps its index and filter in memory: half a MiB with records of 256 bytes.
            MaxOpenFiles = (int)Math.Min(Math.Max(64, Bytes / (2 * MiB)), descriptors / 8),
        };
}
