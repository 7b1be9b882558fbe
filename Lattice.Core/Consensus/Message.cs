using System.Diagnostics.CodeAnalysis;

namespace Lattice.Core.Consensus;

/// <summary>Kinds of <see cref="Message"/>. The numbers are part of the wire format.</summary>
public enum MessageKind : byte
{
    /// <summary>Asks whether an election could be won, without disrupting a working leader (dissertation, 9.6).</summary>
    PreVote = 1,

    /// <summary>Answers <see cref="PreVote"/>.</summary>
    PreVoteReply = 2,

    /// <summary>Requests a vote.</summary>
    Vote = 3,

    /// <summary>Answers <see cref="Vote"/>.</summary>
    VoteReply = 4,

    /// <summary>Carries entries for a follower's log. Also probes where the logs agree.</summary>
    Append = 5,

    /// <summary>Answers <see cref="Append"/> once the acknowledged entries are durable.</summary>
    AppendReply = 6,

    /// <summary>Prevents elections, carries the commit index and confirms read indexes.</summary>
    Heartbeat = 7,

    /// <summary>Answers <see cref="Heartbeat"/>.</summary>
    HeartbeatReply = 8,

    /// <summary>Asks the caller of <c>RaftNode</c> to stream a snapshot to a follower that needs compacted entries.</summary>
    Snapshot = 9,

    /// <summary>One chunk of a snapshot stream; handled by the replica, not by <c>RaftNode</c>.</summary>
    SnapshotChunk = 10,

    /// <summary>Acknowledges a <see cref="SnapshotChunk"/>; handled by the replica.</summary>
    SnapshotChunkReply = 11,

    /// <summary>Tells the target of a leadership transfer to campaign at once (dissertation, 3.10).</summary>
    TimeoutNow = 12,

    /// <summary>Requests a read index from the leader.</summary>
    ReadIndex = 13,

    /// <summary>Answers <see cref="ReadIndex"/>.</summary>
    ReadIndexReply = 14,

    /// <summary>Asks the leader to accept the sender under its current incarnation.</summary>
    Join = 15,

    /// <summary>Recovers a group after a complete loss. With term 0 it asks for agreement, otherwise for the vote in that term.</summary>
    RecoveryVote = 16,

    /// <summary>Answers <see cref="RecoveryVote"/>.</summary>
    RecoveryVoteReply = 17,

    /// <summary>Tells a replica that it was removed. <see cref="Message.Index"/> is a committed entry without it, or 0.</summary>
    Removed = 18,

    /// <summary>
    /// Carries the digest of the sender's state after the entry at <see cref="Message.Index"/>, or requests the receiver's. Handled
    /// by the replica.
    /// </summary>
    Digest = 19,

    /// <summary>Replaces the heartbeats and heartbeat replies of all hibernating groups of two nodes. Handled by the node.</summary>
    NodeHeartbeat = 20,

    /// <summary>Reports the sender's history, and asks for that of the receiver. Handled by the node, whatever its history.</summary>
    History = 21,

    /// <summary>Answers <see cref="History"/>.</summary>
    HistoryReply = 22,
}

/// <summary>A message between two replicas of a group. Immutable. Fields that a kind does not use keep their defaults.</summary>
public sealed record Message
{
    internal Message() { }

    [SetsRequiredMembers]
    internal Message(MessageKind kind, RaftCore from, int to) =>
        (Kind, From, FromIncarnation, To) = (kind, from.Node, from.Incarnation, to);

    public required MessageKind Kind { get; init; }

    /// <summary>Node id of the sender.</summary>
    internal int From { get; init; }

    /// <summary>
    /// Incarnation of the sender. A replica whose log was lost or restored gets a new one. Messages of an incarnation other than
    /// the configured one do not count towards a majority.
    /// </summary>
    internal ulong FromIncarnation { get; init; }

    /// <summary>Node id of the receiver.</summary>
    public int To { get; init; }

    /// <summary>Term of the sender. PreVote: the term that it would campaign in. 0 for messages outside of terms.</summary>
    internal ulong Term { get; init; }

    /// <summary>
    /// Append: index before the first entry. AppendReply: last acknowledged index. Vote requests: last index of the candidate.
    /// Heartbeat: additional ticks until the next one, if the group is quiescent. Other kinds use it in their own way.
    /// </summary>
    internal ulong Index { get; init; }

    /// <summary>
    /// Term of the entry at <see cref="Index"/>. Heartbeat: the last entry that every member has, or 0. The replica sets that, and Raft
    /// ignores it.
    /// </summary>
    internal ulong LogTerm { get; init; }

    /// <summary>
    /// Commit index of the sender. In a heartbeat it is limited to the entries that the receiver is known to hold. RecoveryVoteReply:
    /// <see cref="RecoveryAnswer.Quorum"/>.
    /// </summary>
    internal ulong Commit { get; init; }

    /// <summary>
    /// Whether the reply rejects the request. Digest: whether the sender knows that replicas differ at the entry. HeartbeatReply: whether
    /// the sender declines leadership.
    /// </summary>
    internal bool Reject { get; init; }

    /// <summary>
    /// Rejected append: highest index at which the logs may agree. Vote requests: incarnation that is asked for its vote. Vote
    /// replies: 1 if the sender knows of a cluster. Heartbeat: tick of the leader, repeated by the reply. ReadIndex: nonce of
    /// the requesting replica. RecoveryVoteReply: a <see cref="RecoveryAnswerKind"/>.
    /// </summary>
    internal ulong HintIndex { get; init; }

    /// <summary>
    /// Rejected append: term of the follower's entry at <see cref="HintIndex"/>. Vote requests and replies: term of the entry at
    /// <see cref="Commit"/>. Vote requests of a bootstrap: hash of the bootstrap peers. Heartbeat: incarnation of the receiver in
    /// the leader's configuration. RecoveryVoteReply: term of the sender.
    /// </summary>
    internal ulong HintTerm { get; init; }

    /// <summary>
    /// Opaque number that a reply repeats: heartbeat round, read or chunk stream. VoteReply: incarnation of the candidate. Append:
    /// 1 if no reply is needed. Digest: 1 if the digest of the receiver is requested.
    /// </summary>
    internal ulong Context { get; init; }

    /// <summary>Whether the sender has never belonged to a cluster. Only such nodes may bootstrap one together.</summary>
    internal bool IsBootstrap { get; init; }

    /// <summary>
    /// Whether the campaign was started by a leader's <see cref="MessageKind.TimeoutNow"/>. Voters then ignore the leader's lease.
    /// </summary>
    internal bool Transfer { get; init; }

    /// <summary>
    /// HeartbeatReply: whether the sender's volume is too full for more writes, so that it should not lead. Set by the replica;
    /// Raft ignores it.
    /// </summary>
    internal bool IsDiskFull { get; init; }

    /// <summary>Heartbeat: offer to hibernate. HeartbeatReply: agreement. Set by the replica; Raft ignores it.</summary>
    internal bool Hibernate { get; init; }

    /// <summary>
    /// Whether the message may wait for the next urgent message to the same peer, or for the next tick. Not part of the wire
    /// format.
    /// </summary>
    public bool IsDeferrable { get; init; }

    public IReadOnlyList<Entry> Entries { get; init; } = [];

    internal SnapshotMetadata? Snapshot { get; init; }

    /// <summary>Snapshot chunk, bitmap of groups, or state digest. An empty digest means that the sender does not know it.</summary>
    public ReadOnlyMemory<byte> Data { get; init; }
}

/// <summary>Identifies the contents of a snapshot.</summary>
/// <param name="Position">Last entry contained in the snapshot.</param>
/// <param name="Configuration">Members as of that entry.</param>
public sealed record SnapshotMetadata(LogPosition Position, Configuration Configuration);
