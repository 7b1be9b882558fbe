using Lattice.Node.Settings;
using static Lattice.Node.Settings.SettingDefinition;

namespace Lattice.Silo.Configuration;

/// <summary><c>[performance]</c></summary>
/// <param name="BatchSize">Maximum number of write requests in one log entry.</param>
/// <param name="BatchTimeout">Maximum time that a write waits to be batched with others.</param>
/// <param name="WorkerThreads">Number of threads that execute the Raft groups.</param>
/// <param name="CacheSize">Maximum number of records in the cache.</param>
public sealed record PerformanceSettings(int BatchSize, TimeSpan BatchTimeout, int WorkerThreads, int CacheSize)
{
    /// <summary>Memory that the node's caches and buffers are sized for; 0: by the machine or container.</summary>
    public long MemoryBytes { get; init; }

    internal static IEnumerable<SettingDefinition> Schema =>
        [
            Integer("performance", "batch_size", 100, 1, 10_000, "Maximum number of write requests in one log entry."),
            Integer(
                "performance",
                "batch_timeout_ms",
                2,
                0,
                1000,
                "Maximum time in milliseconds that a write waits to be batched with others. Writes to an idle group never wait."
            ),
            new(
                "performance",
                "worker_threads",
                SettingKind.Integer,
                (_, _) => (long)Environment.ProcessorCount,
                "Number of threads that execute the Raft groups. The default is the number of cores."
            )
            {
                Min = 1,
                Max = 1024,
            },
            Integer("performance", "cache_size", 10_000, 0, 100_000_000, "Maximum number of records in the node's cache."),
            Integer(
                "performance",
                "memory_mb",
                0,
                0,
                1 << 24,
                "Memory in MiB from which the node derives the sizes of its caches and buffers. 0: a quarter of the memory of the "
                    + "machine or container, but at least 2 GiB, or all of it if there is less."
            ),
        ];
}
