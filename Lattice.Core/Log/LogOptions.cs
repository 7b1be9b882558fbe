namespace Lattice.Core.Log;

public sealed record LogOptions
{
    /// <summary>Maximum of <see cref="SegmentBytes"/>: offsets within a segment are 32-bit numbers.</summary>
    internal const long MaxSegmentBytes = 1L << 30;

    /// <summary>Minimum of <see cref="SegmentBytes"/>.</summary>
    internal const long MinSegmentBytes = 4096;

    /// <summary>Size of a segment file (<c>max_wal_size_mb</c>). A larger record gets a larger segment of its own.</summary>
    public long SegmentBytes { get; init; } = 64L << 20;

    /// <summary>
    /// Whether a record is durable only after <c>fdatasync</c> (<c>sync_on_write</c>). If off, a record counts as durable when it
    /// is written: it survives a crash of the process, but a crash of the machine loses up to the last
    /// <see cref="SyncInterval"/>.
    /// </summary>
    public bool SyncOnWrite { get; init; } = true;

    /// <summary>
    /// Longest time between two background syncs if <see cref="SyncOnWrite"/> is off. Also the longest time for which a record
    /// that is not urgent stays in memory.
    /// </summary>
    internal TimeSpan SyncInterval { get; init; } = TimeSpan.FromMilliseconds(100);

    /// <summary>
    /// Size limit of the cache of recent entries, shared by all groups of the node. Entries not yet written are kept regardless.
    /// </summary>
    public long EntryCacheBytes { get; init; } = 32L << 20;

    /// <summary>
    /// Id of a newly created log, a random number; an existing log keeps its id. The id seeds every checksum, so that records of
    /// another log, stored as a value in this one, are never taken for its own.
    /// </summary>
    internal ulong NewLogId { get; init; }

    internal static void Validate(LogOptions options)
    {
        if (options.SegmentBytes is < MinSegmentBytes or > MaxSegmentBytes)
        {
            throw new ArgumentOutOfRangeException(
                nameof(options),
                options.SegmentBytes,
                $"The size of a log segment must be {MinSegmentBytes} to {MaxSegmentBytes} bytes."
            );
        }

        if (options.SyncInterval < TimeSpan.Zero || options.EntryCacheBytes < 0)
        {
            throw new ArgumentOutOfRangeException(
                nameof(options),
                options,
                "The log's sync interval and entry cache must not be negative."
            );
        }
    }
}
