namespace Lattice.Silo.Embedding;

/// <summary><c>[performance]</c>: Batches, threads and cache.</summary>
public sealed class PerformanceOptions : OptionsSection
{
    internal PerformanceOptions() { }

    /// <summary><c>batch_size</c>: Maximum number of write requests in one log entry.</summary>
    public int? BatchSize { get; set; }

    /// <summary><c>batch_timeout_ms</c>: Maximum time in milliseconds that a write waits to be batched with others.</summary>
    public int? BatchTimeoutMs { get; set; }

    /// <summary><c>worker_threads</c>: Number of threads that execute the Raft groups.</summary>
    public int? WorkerThreads { get; set; }

    /// <summary><c>cache_size</c>: Maximum number of records in the node's cache.</summary>
    public int? CacheSize { get; set; }

    /// <summary><c>memory_mb</c>: Memory in MiB that the node's caches and buffers are sized for.</summary>
    public int? MemoryMb { get; set; }
}
