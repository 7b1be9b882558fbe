using Lattice.Core.Commands;
using Lattice.Core.Log;
using Lattice.Core.Replication;
using Lattice.Core.Tracing;
using Lattice.Core.Upgrade;

namespace Lattice.Core.Startup;

/// <summary>Settings of a node's replicas. Immutable.</summary>
public sealed record NodeCoreOptions
{
    /// <summary>The node's data directory, with <c>identity</c>, <c>wal/</c> and <c>snapshots/</c>.</summary>
    public required string DataDirectory { get; init; }

    /// <summary>Directory of the state engine.</summary>
    public string StateDirectory => Path.Combine(DataDirectory, "state");

    public required int Node { get; init; }

    /// <summary>Ids of all nodes in the configuration file, including this one. They can bootstrap the cluster or join it.</summary>
    public required IReadOnlyList<int> Peers { get; init; }

    public string ClusterName { get; init; } = "lattice";

    /// <summary>Data groups of a new cluster (<c>[cluster] shards</c>). An existing cluster uses its catalog instead.</summary>
    public int Shards { get; init; } = 1;

    /// <summary>Nodes that store each data group of a new cluster (<c>[cluster] replicas</c>); 0: all.</summary>
    public int Replicas { get; init; }

    public ReplicaSettings Replica { get; init; } = new();

    public LogOptions Log { get; init; } = new();

    /// <summary>Limits of commands and queries in a new cluster. An existing cluster uses its catalog instead.</summary>
    public StateLimits Limits { get; init; } = new();

    /// <summary>Records in the node's cache (<c>cache_size</c>).</summary>
    public int CacheSize { get; init; } = 10_000;

    /// <summary>Size of those records at most.</summary>
    public long CacheBytes { get; init; } = 160 << 20;

    /// <summary>Size of the <see cref="State.HeadTable"/> at most.</summary>
    public long HeadTableBytes { get; init; } = 4 << 20;

    /// <summary>Seeds the hashes of its keys. A client that knew it could stop the node with two keys of the same hash.</summary>
    public ulong HeadSeed { get; init; }

    /// <summary>Size of the writes that may wait in all data groups together; more are rejected.</summary>
    public long WaitingWriteBytes { get; init; } = 256 << 20;

    /// <summary>
    /// Size in bytes at which the memtable is flushed to the engine. 4 MiB costs about 5 % of the write throughput; 8 MiB takes
    /// 80 to 170 MiB more memory.
    /// </summary>
    public long MemTableBytes { get; init; } = 8 << 20;

    /// <summary>Entries per group between checkpoints, and that log compaction retains (<c>snapshot_interval</c>).</summary>
    public int SnapshotInterval { get; init; } = 10_000;

    /// <summary>Snapshot files to retain (<c>keep_snapshots</c>).</summary>
    public int KeepSnapshots { get; init; } = 5;

    /// <summary>Size of the state above which the node writes one snapshot file a day by itself, and keeps only the newest.</summary>
    internal long LargeStateBytes { get; init; } = 128 << 20;

    /// <summary>Size up to which the log keeps the entries that the archive lacks; 0: there is no archive.</summary>
    public long MaxHeldLogBytes { get; init; }

    /// <summary>Entries that the log keeps for absent members at most. Each takes 32 bytes of memory.</summary>
    public long MaxHeldEntries { get; init; } = 4_000_000;

    /// <summary>Free bytes that the data directory's volume needs for the node to accept writes (<c>reserve_mb</c>); 0: none.</summary>
    public long ReserveBytes { get; init; }

    /// <summary>
    /// Whether the node verifies the whole state against its digests before it serves (<c>[verification] boot_check</c>).
    /// Otherwise each record is verified at its first read, and the whole state in the background.
    /// </summary>
    public bool CheckStateAtBoot { get; init; } = true;

    /// <summary>Time after which that check leaves the rest to the scrub.</summary>
    public TimeSpan BootCheckTime { get; init; } = TimeSpan.MaxValue;

    /// <summary>
    /// Log segments above which a group is compacted up to its durable state, regardless of <see cref="SnapshotInterval"/>.
    /// Otherwise an idle group would retain the log of the busy ones.
    /// </summary>
    internal int MaxSegments { get; init; } = 8;

    /// <summary>Feature levels that the binary supports. Only simulations set other levels than its own.</summary>
    internal LevelRange Levels { get; init; } = FeatureLevels.OfThisBinary;

    /// <summary>
    /// How long all members must run a newer version before its feature level is finalized automatically. Zero: only an operator
    /// finalizes it.
    /// </summary>
    public TimeSpan FinalizeAfter { get; init; } = TimeSpan.FromDays(1);

    /// <summary>Per-batch events in the causal trace, a power of two. Of all other events it keeps a quarter as many.</summary>
    internal int TraceCapacity { get; init; } = CausalTrace.DefaultCapacity;
}
