namespace Lattice.Core.Startup;

/// <summary>Settings of a <c>ReplicaHost</c>. Immutable.</summary>
public sealed record ReplicaHostOptions
{
    public required NodeCoreOptions Node { get; init; }

    /// <summary>Threads that run the groups' loops (<c>worker_threads</c>).</summary>
    public int WorkerThreads { get; init; } = Environment.ProcessorCount;

    /// <summary>Read rate of the background verification in bytes per second (<c>scrub_mb_per_second</c>); 0: disabled.</summary>
    public long ScrubBytesPerSecond { get; init; } = 8 << 20;

    /// <summary>Maximum time that a shutdown waits for leadership transfers.</summary>
    internal TimeSpan HandOverTimeout { get; init; } = TimeSpan.FromSeconds(2);

    /// <summary>Interval between checks whether a checkpoint is due.</summary>
    internal TimeSpan CheckpointInterval { get; init; } = TimeSpan.FromSeconds(1);
}
