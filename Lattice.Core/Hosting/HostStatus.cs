using Lattice.Core.Catalog;
using Lattice.Core.Groups;
using Lattice.Core.Log;
using Lattice.Core.Replication;
using Lattice.Core.Startup;

namespace Lattice.Core.Hosting;

/// <summary>Status of a node's replicas. Immutable.</summary>
public sealed record HostStatus
{
    public required NodeIdentity Identity { get; init; }

    /// <summary>The cluster's catalog from the system group.</summary>
    public required SystemCatalog Catalog { get; init; }

    /// <summary>The node's current feature level.</summary>
    public int Level { get; init; }

    /// <summary>The cluster's feature level from the system group.</summary>
    public ClusterLevel ClusterLevel { get; init; } = ClusterLevel.Unset;

    /// <summary>The replicas, ordered by group.</summary>
    public required IReadOnlyList<ReplicaStatus> Replicas { get; init; }

    /// <summary>Watches that the node serves. A watch counts once for each of its groups.</summary>
    public long Watchers { get; init; }

    /// <summary>Bytes of the changes that the node's replicas keep for watches.</summary>
    public long HistoryBytes { get; init; }

    /// <summary>Number of log segments.</summary>
    internal int LogSegments { get; init; }

    /// <summary>Result of the log recovery at startup.</summary>
    public required LogRecovery Recovery { get; init; }

    /// <summary>Bytes written to the log since the start.</summary>
    internal long LoggedBytes { get; init; }

    /// <summary>Number of log flushes since the start.</summary>
    internal long Flushes { get; init; }

    /// <summary>Total time of these flushes in <c>fdatasync</c>.</summary>
    internal TimeSpan SyncTime { get; init; }

    /// <summary>Frames from peers dropped since the start, because of a wrong checksum or an unknown version.</summary>
    internal long DroppedFrames { get; init; }

    /// <summary>Whether the node rejects writes because its volume is full.</summary>
    public bool DiskFull { get; init; }

    /// <summary>Whether even the reserve is used up, so that the log or the state cannot be written.</summary>
    public bool CannotWrite { get; init; }

    /// <summary>How long the log's disk has not completed a flush; zero unless that is several election timeouts.</summary>
    public TimeSpan LogStall { get; init; }

    /// <summary>Peers that have the data of another cluster.</summary>
    public IReadOnlyList<int> Strangers { get; init; } = [];

    /// <summary>For each peer that works at an older feature level than this node can, what an operator has to do.</summary>
    public IReadOnlyList<string> OlderPeers { get; init; } = [];

    /// <summary>Nodes with data of an abandoned history: this one, or followers of the groups that it leads.</summary>
    public IReadOnlyList<int> NodesWithOtherHistory { get; init; } = [];

    /// <summary>Free space on that volume.</summary>
    public required VolumeSpace Volume { get; init; }
}
