using Lattice.Core.Consensus;

namespace Lattice.Core.Replication;

/// <summary>Settings of a node's replicas. Immutable.</summary>
public sealed record ReplicaSettings
{
    /// <summary>Maximum number of write batches per log entry (<c>batch_size</c>).</summary>
    public int BatchSize { get; init; } = 100;

    /// <summary>Maximum time that a write waits for others while an earlier entry is being persisted (<c>batch_timeout_ms</c>).</summary>
    public TimeSpan BatchTimeout { get; init; } = TimeSpan.FromMilliseconds(2);

    /// <summary>Maximum size of an entry, in bytes of write batches. Also limits a single batch.</summary>
    public int MaxEntryBytes { get; init; } = 4 << 20;

    /// <summary>Maximum number of waiting write batches per replica; more are rejected.</summary>
    internal int MaxWaitingWrites { get; init; } = 8192;

    /// <summary>Maximum size of waiting write batches per replica, in bytes; more are rejected.</summary>
    internal long MaxWaitingWriteBytes { get; init; } = 64 << 20;

    /// <summary>Maximum number of waiting query batches per replica; more are rejected.</summary>
    internal int MaxWaitingQueries { get; init; } = 8192;

    /// <summary>Maximum number of waiting messages from peers per replica. More are dropped, and Raft sends them again.</summary>
    internal int MaxWaitingMessages { get; init; } = 16384;

    /// <summary>Interval of Raft ticks, and of the heartbeats of an active group (<c>heartbeat_ms</c>).</summary>
    public TimeSpan TickInterval { get; init; } = TimeSpan.FromMilliseconds(50);

    /// <summary>Minimum election timeout in ticks (<c>election_timeout_ms</c> divided by <c>heartbeat_ms</c>).</summary>
    public int ElectionTicks { get; init; } = 10;

    /// <summary>Maximum number of entries per append message (<c>max_entries_per_append</c>).</summary>
    public int MaxEntriesPerAppend { get; init; } = 100;

    /// <summary>Whether a leader serves reads under its lease (<c>read_mode = "lease"</c>).</summary>
    public bool LeaseReads { get; init; }

    /// <summary>Maximum number of unacknowledged chunks per snapshot stream.</summary>
    internal int SnapshotWindow { get; init; } = 4;

    /// <summary>Rate at which a group that has all its replicas is copied to another node (<c>move_mb_per_second</c>).</summary>
    public long MoveBytesPerSecond { get; init; } = 8 << 20;

    /// <summary>Time for which a group keeps changes for watches (<c>keep_changes_minutes</c>).</summary>
    public TimeSpan KeepChanges { get; init; } = TimeSpan.FromMinutes(10);

    /// <summary>Size of the changes of a group above which the oldest are deleted earlier (<c>keep_changes_mb</c>).</summary>
    public long KeepChangesBytes { get; init; } = 64 << 20;

    /// <summary>Ticks without progress after which a snapshot stream is aborted and restarted.</summary>
    internal int SnapshotTimeoutTicks { get; init; } = 200;

    /// <summary>
    /// Whether effects are verified against the reference model and the other replicas before they are committed to the state
    /// (<c>[verification] enabled</c>).
    /// </summary>
    public bool Verify { get; init; } = true;

    /// <summary>
    /// Heartbeat interval in ticks while all groups of a node are quiescent. The node then also processes that many ticks at once.
    /// Followers extend their election timeout by it, so it is at most one election timeout. With lease reads it is shorter: a
    /// lease has to last until the next heartbeat.
    /// </summary>
    internal int QuiescentTicks => Math.Min(LeaseReads ? 4 : 8, ElectionTicks);

    /// <summary>Silence of a peer that wakes a hibernating replica: the shortest election timeout of a quiescent group.</summary>
    internal int HibernationTimeoutTicks => QuiescentTicks - 1 + ElectionTicks;

    internal RaftOptions Raft(int node, ulong incarnation, Random random, IRecoveryGate recoveries) =>
        new()
        {
            RecoveryGate = recoveries,
            Node = node,
            Incarnation = incarnation,
            ElectionTicks = ElectionTicks,
            HeartbeatTicks = 1,
            QuiescentTicks = QuiescentTicks,
            MaxEntriesPerAppend = MaxEntriesPerAppend,
            LeaseReads = LeaseReads,
            Random = random,
        };
}
