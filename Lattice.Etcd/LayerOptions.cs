namespace Lattice.Etcd;

/// <param name="QuotaBytes">Size of the key space with its history at which the alarm NOSPACE is raised.</param>
/// <param name="KeepRevisions">Revisions that automatic compaction keeps; 0: only clients compact.</param>
/// <param name="RequestTimeout">Time for a request with all attempts.</param>
internal sealed record LayerOptions(long QuotaBytes, long KeepRevisions, TimeSpan RequestTimeout)
{
    /// <summary>Age of the history that automatic compaction keeps; zero: it does not compact by age.</summary>
    public TimeSpan KeepTime { get; init; }

    public int MaxOperations { get; init; } = 128;

    public int MaxRequestBytes { get; init; } = 3 << 19;

    public TimeProvider Time { get; init; } = TimeProvider.System;

    /// <summary>A checkpoint is written when the journal exceeds twice the size of the key space by this much.</summary>
    public long CheckpointSlack { get; init; } = 8 << 20;

    /// <summary>Time for other nodes to read the records that a checkpoint replaces. A slower node loads the checkpoint.</summary>
    public TimeSpan DeletionDelay { get; init; } = TimeSpan.FromSeconds(10);

    /// <summary>Interval of notifications for idle watchers that request them.</summary>
    public TimeSpan ProgressInterval { get; init; } = TimeSpan.FromSeconds(5);
}
