using Lattice.Core.Consensus;

namespace Lattice.Core.Divergences;

/// <summary>The check that found a divergence.</summary>
public enum DivergenceKind
{
    /// <summary>The checksum of a stored record does not match.</summary>
    RecordChecksum,

    /// <summary>The checksum of a cached record does not match.</summary>
    CacheChecksum,

    /// <summary>A cached record differs from the stored one.</summary>
    CacheDifference,

    /// <summary>State machine and reference model differ on the effect of an entry.</summary>
    Effects,

    /// <summary>The digest differs from that of the other replicas at the same entry.</summary>
    PeerDigest,

    /// <summary>The digest computed from the rows differs from the stored one.</summary>
    StoredDigest,

    /// <summary>A log entry changed between its proposal and its application.</summary>
    EntryChecksum,

    /// <summary>A record of a sealed log segment is damaged.</summary>
    LogSegment,

    SnapshotFile,

    /// <summary>An invariant of the protocol is violated.</summary>
    Invariant,

    /// <summary>The state engine reports one of its own files as damaged.</summary>
    StateFile,
}

/// <summary>Operation during which a divergence was found.</summary>
public enum DivergencePhase
{
    /// <summary>Startup of the node.</summary>
    Boot,

    /// <summary>Applying committed entries.</summary>
    Apply,

    /// <summary>Reading stored data, usually for a client.</summary>
    Read,

    /// <summary>Background verification of stored data.</summary>
    Scrub,

    /// <summary>Comparing digests with other replicas.</summary>
    Exchange,

    /// <summary>Creating or installing a snapshot.</summary>
    Snapshot,

    /// <summary>Writing entries to the log, or reading them to send or apply them.</summary>
    Log,
}

/// <summary>How the wrong replica was identified.</summary>
public enum DivergenceVerdict
{
    /// <summary>The replica's own data is inconsistent; no other replica is needed.</summary>
    SelfEvident,

    /// <summary>A majority of the replicas has the same, different state.</summary>
    Minority,

    /// <summary>No majority of the replicas has the same state.</summary>
    NoMajority,
}

/// <summary>A record that differs from the expected one.</summary>
/// <param name="Own">The row on this replica; null: there is none.</param>
/// <param name="Expected">The expected row; null: there must be none, or it is unknown.</param>
/// <param name="IsExpectedKnown">Whether <paramref name="Expected"/> is known.</param>
internal sealed record DivergentRecord(
    ReadOnlyMemory<byte> Key,
    ReadOnlyMemory<byte>? Own,
    ReadOnlyMemory<byte>? Expected,
    bool IsExpectedKnown
)
{
    /// <summary>The row on this replica; null: there is none.</summary>
    public ReadOnlyMemory<byte>? Own { get; init; } = OrNone(Own);

    /// <summary>The expected row; null: there must be none, or it is unknown.</summary>
    public ReadOnlyMemory<byte>? Expected { get; init; } = OrNone(Expected);

    // A null array converts to an empty memory. Stored rows are never empty.
    private static ReadOnlyMemory<byte>? OrNone(ReadOnlyMemory<byte>? row) => row is { IsEmpty: false } ? row : null;
}

/// <summary>Results of the checks right after a divergence was found; null: unknown.</summary>
public sealed record DivergenceChecks
{
    /// <summary>Reading the record from the disk again returned the correct one.</summary>
    public bool? ReadRepeatedAgrees { get; init; }

    /// <summary>Executing the entry again gave the result of the reference model.</summary>
    public bool? ExecutionRepeatedAgrees { get; init; }

    /// <summary>The cached copy equals the stored record.</summary>
    public bool? CacheAgreesWithStore { get; init; }

    /// <summary>The stored digest matches the stored rows.</summary>
    public bool? StoredDigestAgreesWithRows { get; init; }

    /// <summary>The checksums of the stored records match.</summary>
    public bool? RecordChecksumsHold { get; init; }

    /// <summary>State machine and reference model agreed on the entry.</summary>
    public bool? ModelAgreed { get; init; }

    /// <summary>The entry has the same bytes in the logs of other replicas.</summary>
    public bool? SameEntryBytesOnPeers { get; init; }

    /// <summary>The entry in the local log on the disk is the one that was written.</summary>
    public bool? EntryOnDiskAgrees { get; init; }

    /// <summary>Number of other replicas with the same fault.</summary>
    public int? OtherReplicasAffected { get; init; }
}

/// <param name="Digest">Digest of the state after the entry.</param>
internal readonly record struct ReplicaDigest(int Node, ulong Index, UInt128 Digest);

/// <summary>A bucket whose digest differs from the expected one.</summary>
/// <param name="Own">Digest of this replica's rows in the bucket; for <see cref="DivergenceKind.StoredDigest"/> the stored
/// digest; null: unknown.</param>
/// <param name="Expected">Expected digest; for <see cref="DivergenceKind.StoredDigest"/> the digest of the rows; null:
/// unknown.</param>
internal readonly record struct DivergentBucket(int Bucket, UInt128? Own = null, UInt128? Expected = null);

/// <summary>Everything that a check knew when it found wrong data.</summary>
public sealed record Divergence
{
    public required DivergenceKind Kind { get; init; }

    public required DivergencePhase Phase { get; init; }

    /// <summary>The group; null: the whole node is affected, for example by a damaged file.</summary>
    public required uint? Group { get; init; }

    /// <summary>Description in one sentence.</summary>
    public required string Message { get; init; }

    /// <summary>The entry at which the divergence was found; index 0: none.</summary>
    public LogPosition Entry { get; init; }

    /// <summary>How this replica was identified as the wrong one.</summary>
    internal DivergenceVerdict Verdict { get; init; } = DivergenceVerdict.SelfEvident;

    internal IReadOnlyList<DivergentBucket> Buckets { get; init; } = [];

    internal IReadOnlyList<DivergentRecord> Records { get; init; } = [];

    /// <summary>Digest of this replica's state after <see cref="Entry"/>, or the digest it would have had; null: unknown.</summary>
    internal UInt128? OwnDigest { get; init; }

    /// <summary>Digests of the compared replicas.</summary>
    internal IReadOnlyList<ReplicaDigest> Digests { get; init; } = [];

    /// <summary>Description of all reachable nodes, including this one.</summary>
    public IReadOnlyList<ReportedNode> Nodes { get; init; } = [];

    internal DivergenceChecks Checks { get; init; } = new();

    /// <summary>The command that caused the divergence; null: none, or unknown.</summary>
    internal ReportedCommand? Command { get; init; }

    /// <summary>Effects on which state machine and reference model differ.</summary>
    internal IReadOnlyList<ReportedEffect> Effects { get; init; } = [];

    /// <summary>Name of the violated invariant.</summary>
    internal string? Rule { get; init; }

    /// <summary>Facts that contradict each other under the invariant.</summary>
    internal IReadOnlyList<string> Facts { get; init; } = [];

    /// <summary>The damaged file.</summary>
    internal string? File { get; init; }

    /// <summary>A violated invariant, detected when <paramref name="applied"/> was the last applied entry.</summary>
    internal static Divergence OfInvariant(uint group, LogPosition applied, InvariantViolationException broken)
    {
        ArgumentNullException.ThrowIfNull(broken);
        return new()
        {
            Kind = DivergenceKind.Invariant,
            Phase = DivergencePhase.Exchange,
            Group = group,
            Message = broken.Message,
            Entry = applied,
            Rule = broken.Rule.ToString(),
            Facts = [broken.Seen, broken.Known],
        };
    }
}

/// <summary>A replica's state is wrong. It must not serve or persist anything further.</summary>
public sealed class StateDivergenceException(Divergence divergence) : Exception(divergence.Message)
{
    public Divergence Divergence => divergence;
}
