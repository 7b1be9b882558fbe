using Lattice.Core.Consensus;
using Lattice.Core.Divergences;

namespace Lattice.Core.Reports;

/// <summary>
/// Report of a diverged replica: detection, digests of all replicas, differences down to the byte, preceding events, and probable
/// cause. Self-contained, because the node has stopped. Immutable; its format is <c>docs/divergence-report.schema.json</c>.
/// </summary>
public sealed record DivergenceReport
{
    /// <summary>Schema version that this binary writes, and the newest that it reads.</summary>
    internal const int CurrentSchemaVersion = 2;

    public int SchemaVersion { get; init; } = CurrentSchemaVersion;

    /// <summary>Id of the incident, also used in the cluster's list of incidents.</summary>
    public required string Id { get; init; }

    /// <summary>UTC time of detection by the node's clock.</summary>
    public required DateTimeOffset When { get; init; }

    /// <summary>Version of Lattice on the node.</summary>
    public required string Version { get; init; }

    /// <summary>Hash that identifies the node's code and runtime.</summary>
    public required string Build { get; init; }

    public required string Cluster { get; init; }

    /// <summary>The node that halted.</summary>
    public required int Node { get; init; }

    /// <summary>Incarnation of the node, in hexadecimal.</summary>
    public required string Incarnation { get; init; }

    /// <summary>The Raft group; null: the whole node is affected, for example by a damaged file.</summary>
    public required uint? Group { get; init; }

    /// <summary>Role of the replica at detection; follower if the whole node is affected.</summary>
    public required RaftRole Role { get; init; }

    /// <summary>Term of the replica at detection; 0: unknown.</summary>
    public required ulong Term { get; init; }

    /// <summary>The entry at which the divergence was found; 0: none.</summary>
    public required ulong Index { get; init; }

    /// <summary>Last entry applied to the retained state.</summary>
    public required ulong AppliedIndex { get; init; }

    public required DivergenceDetection Detection { get; init; }

    /// <summary>How this replica was identified as the wrong one.</summary>
    public required DivergenceVerdict Verdict { get; init; }

    /// <summary>Digests of all reachable replicas, at a common entry if there is one.</summary>
    public IReadOnlyList<ReportedDigest> Digests { get; init; } = [];

    public IReadOnlyList<ReportedBucket> Buckets { get; init; } = [];

    public IReadOnlyList<ReportedDifference> Keys { get; init; } = [];

    /// <summary>The command that was being executed or read at detection; null: none, or unknown.</summary>
    public ReportedCommand? Command { get; init; }

    /// <summary>Effects on which state machine and reference model differ.</summary>
    public IReadOnlyList<ReportedEffect> Effects { get; init; } = [];

    /// <summary>Results of the checks after detection.</summary>
    public DivergenceChecks Checks { get; init; } = new();

    /// <summary>All reachable nodes, including this one.</summary>
    public IReadOnlyList<ReportedNode> Nodes { get; init; } = [];

    /// <summary>Machine of the node; null: unknown.</summary>
    public ReportedMachine? Machine { get; init; }

    /// <summary>Preceding events on all reachable nodes, in causal order.</summary>
    public IReadOnlyList<ReportedEvent> Trace { get; init; } = [];

    /// <summary>The probable cause; null: not analyzed yet.</summary>
    public ReportedAnalysis? Analysis { get; init; }
}

/// <summary>Details of the detection.</summary>
public sealed record DivergenceDetection
{
    /// <summary>The check that found the divergence.</summary>
    public required DivergenceKind Kind { get; init; }

    /// <summary>The operation in progress.</summary>
    public required DivergencePhase Phase { get; init; }

    /// <summary>Description in one sentence.</summary>
    public required string Message { get; init; }

    /// <summary>For <see cref="DivergenceKind.Invariant"/>: name of the violated invariant.</summary>
    public string? Rule { get; init; }

    /// <summary>Facts that contradict each other under the invariant.</summary>
    public IReadOnlyList<string> Facts { get; init; } = [];

    /// <summary>
    /// For <see cref="DivergenceKind.LogSegment"/> and <see cref="DivergenceKind.SnapshotFile"/>: path of the damaged file.
    /// </summary>
    public string? File { get; init; }
}

/// <summary>Digest of a replica's state.</summary>
/// <param name="Index">Entry after which the state has the digest.</param>
/// <param name="Digest">The digest in hexadecimal.</param>
/// <param name="AgreesWithMajority">Whether the majority has the same digest; null: there is no majority.</param>
public sealed record ReportedDigest(int Node, ulong Index, string Digest, bool? AgreesWithMajority);

/// <summary>A bucket whose digest differs from the expected one.</summary>
/// <param name="Own">Digest of this replica's rows in the bucket, or the stored digest if that is wrong, in hexadecimal; null:
/// unknown.</param>
/// <param name="Expected">Expected digest, or the digest of the rows if the stored one is wrong, in hexadecimal; null:
/// unknown.</param>
public sealed record ReportedBucket(int Bucket, string? Own, string? Expected);
