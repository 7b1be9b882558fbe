using Lattice.Grains.Access;

namespace Lattice.Grains;

/// <summary>Status of the cluster as one node sees it.</summary>
[GenerateSerializer, Immutable, Alias("lattice.cluster-status")]
public sealed record ClusterStatus
{
    /// <summary>Name of the cluster.</summary>
    [Id(0)]
    public required string Name { get; init; }

    /// <summary>Identity of the cluster; 0 before the bootstrap.</summary>
    [Id(1)]
    public ulong ClusterId { get; init; }

    /// <summary>Id of the node that responded.</summary>
    [Id(2)]
    public int AnsweredBy { get; init; }

    /// <summary>All members, other running nodes and nodes that are expected to join, in order of node id.</summary>
    [Id(3)]
    public IReadOnlyList<NodeStatus> Nodes { get; init; } = [];

    /// <summary>The data groups and their nodes; null before the bootstrap.</summary>
    [Id(4)]
    public ClusterPlacement? Placement { get; init; }

    /// <summary>Id of the history of the node that answered. Each recovery begins another one. 0: it has none yet.</summary>
    [Id(5)]
    public ulong HistoryId { get; init; }
}

/// <summary>Status of a node.</summary>
[GenerateSerializer, Immutable, Alias("lattice.node-status")]
public sealed record NodeStatus
{
    /// <summary>Node id.</summary>
    [Id(0)]
    public required int Node { get; init; }

    /// <summary>Whether the node responded.</summary>
    [Id(1)]
    public bool Reachable { get; init; }

    /// <summary>Address for other silos, host:port.</summary>
    [Id(2)]
    public string Address { get; init; } = "";

    /// <summary>Seconds since the process started.</summary>
    [Id(3)]
    public double UptimeSeconds { get; init; }

    /// <summary>Version of the binary.</summary>
    [Id(4)]
    public string Version { get; init; } = "";

    /// <summary>Whether writes are synced to disk before they are acknowledged (<c>sync_on_write</c>).</summary>
    [Id(5)]
    public bool SyncOnWrite { get; init; }

    /// <summary>Size of the data directory in bytes.</summary>
    [Id(6)]
    public long DataBytes { get; init; }

    /// <summary>Free space of the volume of the data directory, in bytes.</summary>
    [Id(7)]
    public long FreeBytes { get; init; }

    /// <summary>The node's replicas, in order of group.</summary>
    [Id(8)]
    public IReadOnlyList<GroupStatus> Groups { get; init; } = [];

    /// <summary>Connections of the node to its peers.</summary>
    [Id(9)]
    public IReadOnlyList<PeerLink> Peers { get; init; } = [];

    /// <summary>Size of the volume of the data directory, in bytes.</summary>
    [Id(20)]
    public long VolumeBytes { get; init; }

    /// <summary>Minimum free space of the volume for writes, in bytes (<c>reserve_mb</c>).</summary>
    [Id(21)]
    public long ReserveBytes { get; init; }

    /// <summary>Whether the node rejects writes because its volume is full.</summary>
    [Id(22)]
    public bool HasNoRoom { get; init; }

    /// <summary>The node's clock in Unix milliseconds.</summary>
    [Id(23)]
    public long ClockMs { get; init; }

    /// <summary>Latest verifier reports of the groups that this node leads.</summary>
    [Id(30)]
    public IReadOnlyList<VerifierReport> Verifiers { get; init; } = [];

    /// <summary>Active feature level.</summary>
    [Id(40)]
    public int Level { get; init; }

    /// <summary>Highest feature level that the binary supports.</summary>
    [Id(41)]
    public int NewestLevel { get; init; }

    /// <summary>Up to ten certificates and tokens that expire within 30 days, and expired certificates, the earliest first.</summary>
    [Id(50)]
    public IReadOnlyList<ExpiringCredential> ExpiringCredentials { get; init; } = [];

    /// <summary>
    /// Fingerprint of the accepted tokens, equal on nodes that accept the same ones. Empty if authentication is off.
    /// </summary>
    [Id(51)]
    public string TokensFingerprint { get; init; } = "";

    /// <summary>
    /// Error of the membership database, without which no node can start. Empty if there is none.
    /// </summary>
    [Id(60)]
    public string MembershipFailure { get; init; } = "";

    /// <summary>Zone of the node (<c>[node] zone</c>); empty if it has none.</summary>
    [Id(70)]
    public string Zone
    {
        get => field ?? "";
        init;
    }

    /// <summary>Watches that the node serves. A watch counts once for each of its groups.</summary>
    [Id(80)]
    public long Watchers { get; init; }

    /// <summary>Bytes of the changes that the node's replicas keep for watches.</summary>
    [Id(81)]
    public long HistoryBytes { get; init; }

    /// <summary>What needs an operator, each with its remedy.</summary>
    [Id(90)]
    public IReadOnlyList<string> Problems
    {
        get => field ?? [];
        init;
    }

    /// <summary>The newest moment that the archive can restore, in Unix milliseconds. 0: unknown. Null: no archive.</summary>
    [Id(100)]
    public long? ArchivedUntilMs { get; init; }

    /// <summary>What keeps this node from writing the archive, with the remedy; null if nothing does.</summary>
    [Id(101)]
    public string? ArchiveFailure { get; init; }

    /// <summary>The target of the node's archive. Null without one.</summary>
    [Id(102)]
    public string? ArchiveTarget { get; init; }

    /// <summary>Ids of the archive's keys on this node, which do not reveal the keys. The first one encrypts.</summary>
    [Id(103)]
    public IReadOnlyList<string> ArchiveKeyIds
    {
        get => field ?? [];
        init;
    }

    /// <summary>Days for which this node would keep the archive. 0 without one.</summary>
    [Id(104)]
    public int ArchiveKeepDays { get; init; }

    /// <summary>Whether the cluster answers no client, because the promotion of its standby has asked for that.</summary>
    [Id(131)]
    public bool IsPaused { get; init; }

    /// <summary>Whether the node answers no client, because the cluster was restored without its list of erasures.</summary>
    [Id(132)]
    public bool WaitsForErasures { get; init; }

    /// <summary>What an unreachable node does before it opens its ports, such as loading a snapshot file; otherwise null.</summary>
    [Id(130)]
    public string? StartStep { get; init; }

    /// <summary>Groups whose state the node has not checked as a whole since its start.</summary>
    [Id(110)]
    public IReadOnlyList<uint> UncheckedGroups
    {
        get => field ?? [];
        init;
    }

    /// <summary>Bytes that the present or last round of the scrub has checked.</summary>
    [Id(111)]
    public long ScrubbedBytes { get; init; }

    /// <summary>The settings of <c>[security]</c> that protect the node.</summary>
    [Id(120)]
    public IReadOnlyList<string>? Protections { get; init; }

    /// <summary>Faults of the node's credentials that do not endanger the cluster, each with its remedy.</summary>
    [Id(121)]
    public IReadOnlyList<string> SecurityWarnings
    {
        get => field ?? [];
        init;
    }
}

/// <summary>Status of a replica of a group.</summary>
[GenerateSerializer, Immutable, Alias("lattice.group-status")]
public sealed record GroupStatus
{
    /// <summary>Group id; 0 is the system group.</summary>
    [Id(0)]
    public required uint Group { get; init; }

    /// <summary>Raft role: Follower, PreCandidate, Candidate, Leader, Learner, Recovering or Removed.</summary>
    [Id(1)]
    public required string Role { get; init; }

    /// <summary>Raft term.</summary>
    [Id(2)]
    public ulong Term { get; init; }

    /// <summary>Node id of the leader that this replica knows; 0 if none.</summary>
    [Id(3)]
    public int Leader { get; init; }

    /// <summary>Commit index.</summary>
    [Id(4)]
    public ulong Commit { get; init; }

    /// <summary>Applied index.</summary>
    [Id(5)]
    public ulong Applied { get; init; }

    /// <summary>Index of the last log entry.</summary>
    [Id(6)]
    public ulong LastIndex { get; init; }

    /// <summary>Size of the live log in bytes.</summary>
    [Id(7)]
    public long LogBytes { get; init; }

    /// <summary>Node ids of the voters.</summary>
    [Id(8)]
    public IReadOnlyList<int> Voters { get; init; } = [];

    /// <summary>Node ids of the learners.</summary>
    [Id(9)]
    public IReadOnlyList<int> Learners { get; init; } = [];

    /// <summary>
    /// Result of comparing the state with the other replicas. <c>Agrees</c>: another replica has the same
    /// state. <c>Unproven</c>: no replica has confirmed the state since the start. <c>Arbitrating</c>: it differs from another replica,
    /// and all replicas are being compared. <c>NoMajority</c>: it differs, and no majority agrees. <c>Diverged</c>: the state is wrong,
    /// and the node stops. <c>Off</c>: verification is disabled.
    /// </summary>
    [Id(10)]
    public string Verification { get; init; } = "";

    /// <summary>Index of the last entry after which another replica had the same state; 0 if none since the start.</summary>
    [Id(11)]
    public ulong AgreedIndex { get; init; }

    /// <summary>Whether the replica serves requests.</summary>
    [Id(12)]
    public bool Serves { get; init; } = true;

    /// <summary>
    /// Milliseconds by which the clock for record expiry is ahead of the wall clock; 0 if it is not.
    /// </summary>
    [Id(13)]
    public long ClockAheadMs { get; init; }

    /// <summary>Commit index a few seconds ago; 0 if the replica has just started.</summary>
    [Id(14)]
    public ulong EarlierCommit { get; init; }

    /// <summary>Estimated size of the state on disk in bytes, without the latest megabytes.</summary>
    [Id(15)]
    public long StateBytes { get; init; }

    /// <summary>Bytes that have arrived of a copy of the leader's state; 0 without one.</summary>
    [Id(16)]
    public long CopiedBytes { get; init; }

    /// <summary>Incarnation of the replica, which changes when its data is lost or restored.</summary>
    [Id(17)]
    public ulong Incarnation { get; init; }

    /// <summary>Incarnations that a leader accepts as members; empty from other replicas.</summary>
    [Id(18)]
    public IReadOnlyList<ulong> AcceptedIncarnations
    {
        get => field ?? [];
        init;
    }
}

/// <summary>Connection of a node to a peer.</summary>
[GenerateSerializer, Immutable, Alias("lattice.peer-link")]
public sealed record PeerLink
{
    /// <summary>Node id of the peer.</summary>
    [Id(0)]
    public required int Node { get; init; }

    /// <summary>Moving average of the round-trip time in microseconds; 0 if unknown.</summary>
    [Id(1)]
    public double RoundTripUs { get; init; }

    /// <summary>Failed sends since the start.</summary>
    [Id(2)]
    public long FailedSends { get; init; }

    /// <summary>Whether the peer answered the latest ping within a second.</summary>
    [Id(3)]
    public bool Alive { get; init; }
}
