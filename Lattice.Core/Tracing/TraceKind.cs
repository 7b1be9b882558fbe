using Lattice.Core.Consensus;

namespace Lattice.Core.Tracing;

/// <summary>
/// Kinds of a <see cref="TraceEvent"/>. The numbers are sent between nodes and never change their meaning. Each kind lists its
/// fields besides the term; all others are 0.
/// </summary>
public enum TraceKind : byte
{
    /// <summary>An empty slot.</summary>
    None = 0,

    /// <summary>The process started. First: incarnation. Second: log entries found by recovery.</summary>
    Boot = 1,

    /// <summary>A replica started. Index: applied index. First: last index of its log. Second: commit index.</summary>
    ReplicaOpened = 2,

    /// <summary>This replica voted. Peer: candidate. Index, First: index and term of the last log entry.</summary>
    VoteCast = 10,

    /// <summary>This replica rejected a vote request. Peer: candidate. First: 1 for a pre-vote.</summary>
    VoteRefused = 11,

    /// <summary>A vote arrived. Peer: voter. First: 1 for a pre-vote.</summary>
    VoteReceived = 12,

    /// <summary>The rejection of a vote request arrived. Peer: voter. First: 1 for a pre-vote.</summary>
    VoteDenied = 13,

    /// <summary>This replica became a follower. Peer: leader; 0: unknown.</summary>
    BecameFollower = 20,

    /// <summary>This replica started a campaign. Index: last log entry. First: 1 for a pre-vote.</summary>
    BecameCandidate = 21,

    /// <summary>This replica became the leader. Index: last log entry.</summary>
    BecameLeader = 22,

    /// <summary>This replica has no vote. First: number of its <see cref="RaftRole"/>.</summary>
    BecameNonVoter = 23,

    /// <summary>The known leader changed. Peer: leader; 0: unknown.</summary>
    LeaderLearnt = 24,

    /// <summary>The leader appended a batch of entries. Index: last entry. First: first entry.</summary>
    Appended = 30,

    /// <summary>A follower received entries. Peer: leader. Index: last entry. First: first entry.</summary>
    AppendReceived = 31,

    /// <summary>
    /// A follower rejected entries, because its log lacks the one before them. Peer: leader. Index: missing entry. First: highest
    /// index at which the logs may agree.
    /// </summary>
    AppendRefused = 32,

    /// <summary>The leader received that rejection. Peer: follower. Index, First: as for <see cref="AppendRefused"/>.</summary>
    AppendDenied = 33,

    /// <summary>The commit index advanced. Index: new value. First: previous value.</summary>
    CommitAdvanced = 34,

    /// <summary>A batch of entries was applied. Index, Term: last entry. First: first entry.</summary>
    Applied = 35,

    /// <summary>A configuration was applied. Index: its entry. First: number of voters. Second: number of learners.</summary>
    ConfigurationApplied = 36,

    /// <summary>Writes were rejected. First: their number. Second: a <see cref="RefusalCause"/>.</summary>
    ProposalRefused = 37,

    /// <summary>A snapshot stream to a follower started. Peer: follower. Index: last entry in the snapshot.</summary>
    SnapshotSent = 40,

    /// <summary>The follower has received the whole snapshot. Peer: follower.</summary>
    SnapshotDelivered = 41,

    /// <summary>A snapshot stream, to a follower or from the leader, failed. Peer: the other node.</summary>
    SnapshotFailed = 42,

    /// <summary>A snapshot stream from the leader started. Peer: leader. Index: last entry in the snapshot.</summary>
    SnapshotBegun = 43,

    /// <summary>A snapshot replaced the state. Index, Term: last entry in the snapshot.</summary>
    SnapshotInstalled = 44,

    /// <summary>
    /// This replica and a peer have the same digest. Peer: the peer. Index: compared entry. First: low half of the digest.
    /// </summary>
    DigestAgreed = 50,

    /// <summary>
    /// This replica and a peer have different digests. Peer: the peer. Index: compared entry. First, Second: low halves of the own
    /// digest and the peer's.
    /// </summary>
    DigestDiffered = 51,

    /// <summary>
    /// A frame was dropped because it is damaged or has an unknown version. Peer: sender named in the frame. First: size in bytes.
    /// </summary>
    FrameDropped = 60,

    /// <summary>An invariant was violated. First: the <see cref="Invariant"/>. Peer: node whose message revealed it; 0: none.</summary>
    InvariantViolated = 61,

    /// <summary>An operator injected a fault. First: a <see cref="FaultKind"/>.</summary>
    Drill = 62,

    /// <summary>This replica was fenced: it no longer serves requests. Index: last applied entry.</summary>
    Fence = 63,
}

/// <summary>Reason why writes were rejected.</summary>
internal enum RefusalCause : byte
{
    /// <summary>This replica is not the leader.</summary>
    NotLeader = 1,

    /// <summary>The volume of the log or of the state is full.</summary>
    DiskFull = 2,

    /// <summary>Too many bytes are uncommitted.</summary>
    Overloaded = 3,
}
