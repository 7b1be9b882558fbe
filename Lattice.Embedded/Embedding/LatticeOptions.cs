using Lattice.Silo.Embedding;

namespace Lattice.Silo;

/// <summary>
/// Options of a Lattice node in an application's silo. Without any option, the node is a cluster of its own, for development. A
/// cluster of several nodes needs <see cref="Node"/>, <see cref="DataDirectory"/> and <see cref="Peers"/>.
/// </summary>
public sealed class LatticeOptions
{
    /// <summary>Id of this node, 1 to 999. Required with several <see cref="Peers"/>.</summary>
    public int? Node { get; set; }

    /// <summary>
    /// Data directory of this node. Required with <see cref="Peers"/>. Without them, the default is a directory for this
    /// application and user.
    /// </summary>
    public string? DataDirectory { get; set; }

    /// <summary>
    /// All nodes of the cluster, including this one. If empty, the node is alone, and its silo has the addresses that the application
    /// configures for Orleans, or else 127.0.0.1:11111 and the gateway 127.0.0.1:30000.
    /// </summary>
    public LatticePeers Peers { get; } = [];

    /// <summary>
    /// Name of the Lattice cluster, the same on all nodes. Null: <c>lattice</c>. Independent of Orleans' <c>ClusterId</c> and
    /// <c>ServiceId</c>.
    /// </summary>
    public string? ClusterName { get; set; }

    /// <summary>Number of data groups of a new cluster. Null: 1.</summary>
    public int? Shards { get; set; }

    /// <summary>Nodes that store each data group of a new cluster: 3, 5 or 7. Null or 0: all nodes.</summary>
    public int? Replicas { get; set; }

    /// <summary>Zone of this node, such as its rack or data center. The replicas of a group are spread over the zones.</summary>
    public string? Zone { get; set; }

    /// <summary>Minutes that a node is down before its groups are copied to other nodes. Null: 10. 0: never.</summary>
    public int? ReplaceAfterMinutes { get; set; }

    /// <summary>
    /// Size on disk in MiB above which a data group is split. 0: no automatic splits and merges. Null: 4096 in a cluster with more nodes
    /// than replicas; no automatic splits while every node stores all data.
    /// </summary>
    public int? SplitMb { get; set; }

    /// <summary>MiB per second at which a group is copied to another node. Null: 8.</summary>
    public int? MoveMbPerSecond { get; set; }

    /// <summary>
    /// Hours that all nodes must run a newer version of Lattice before the cluster enables its new features. Null: 24. 0: only an
    /// operator enables them.
    /// </summary>
    public int? FinalizeUpgradeHours { get; set; }

    /// <summary>Store of the Orleans membership table.</summary>
    public MembershipOptions Membership { get; } = new();

    /// <summary>Batches, threads and cache.</summary>
    public PerformanceOptions Performance { get; } = new();

    /// <summary>Raft: heartbeats, elections and reads.</summary>
    public ConsensusOptions Consensus { get; } = new();

    /// <summary>Log, checkpoints and snapshots.</summary>
    public StorageOptions Storage { get; } = new();

    /// <summary>Checks of execution and data.</summary>
    public VerificationOptions Verification { get; } = new();

    /// <summary>Sizes of keys, values, transactions and scans.</summary>
    public LimitOptions Limits { get; } = new();

    /// <summary>Connections.</summary>
    public NetworkOptions Network { get; } = new();

    /// <summary>Language model that also analyses divergence reports.</summary>
    public AiOptions Ai { get; } = new();

    /// <summary>Tokens, cluster secret and TLS.</summary>
    public SecurityOptions Security { get; } = new();

    /// <summary>Continuous archive.</summary>
    public ArchiveOptions Archive { get; } = new();

    /// <summary>Endpoint for etcd's clients.</summary>
    public EtcdOptions Etcd { get; } = new();

    /// <summary>The HTTP API for records.</summary>
    public HttpOptions Http { get; } = new();
}
