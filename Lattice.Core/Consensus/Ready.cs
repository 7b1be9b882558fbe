namespace Lattice.Core.Consensus;

/// <summary>Raft roles, as reported by <c>status</c> and the metrics.</summary>
public enum RaftRole : byte
{
    /// <summary>Follows a leader, or waits for one.</summary>
    Follower = 0,

    /// <summary>Runs a pre-vote: asks whether it could win an election.</summary>
    PreCandidate = 1,

    /// <summary>Requests votes.</summary>
    Candidate = 2,

    Leader = 3,

    /// <summary>Receives the log but has no vote.</summary>
    Learner = 4,

    /// <summary>Lost its log or was restored. Has no vote until the leader has accepted its new incarnation.</summary>
    Recovering = 5,

    Removed = 6,
}

/// <summary>
/// Result of a read-index request. The read may be served once entry <paramref name="Index"/> is applied on this replica.
/// </summary>
/// <param name="Context">The number passed to <c>RaftNode.ReadIndex</c>.</param>
/// <param name="Index">
/// Read index (dissertation, 6.4). 0: rejected, because the leader is unknown, changed or did not answer, or too many reads wait.
/// </param>
internal readonly record struct ReadState(ulong Context, ulong Index)
{
    /// <summary>Whether the read was rejected and has to be retried.</summary>
    public bool Refused => Index == 0;
}

/// <summary>
/// Work that <c>RaftNode</c> hands to its caller, to be done in this order. Append <see cref="Entries"/> and
/// <see cref="HardState"/> in one atomic write, because an entry may only be durable together with its commit index. Send
/// <see cref="Messages"/> at once, and <see cref="MessagesAfterPersist"/> when the write is durable. Apply <see cref="Committed"/>
/// at any time after that.
/// </summary>
internal sealed record Ready
{
    /// <summary>New hard state; null if unchanged since the last <see cref="Ready"/>.</summary>
    public HardState? HardState { get; init; }

    /// <summary>
    /// Whether the write must be synced: there are new entries, or term or vote changed. A changed commit index alone needs no
    /// sync.
    /// </summary>
    public bool MustSync { get; init; }

    /// <summary>Entries to append. If the first one lies within the log, everything from its index on is replaced.</summary>
    public IReadOnlyList<Entry> Entries { get; init; } = [];

    /// <summary>Messages that do not depend on this write.</summary>
    public IReadOnlyList<Message> Messages { get; init; } = [];

    /// <summary>Messages that promise that this write is durable: votes, vote requests and append acknowledgements.</summary>
    public IReadOnlyList<Message> MessagesAfterPersist { get; init; } = [];

    /// <summary>Entries to apply, in order. Each is committed, durable on this replica, and returned only once.</summary>
    public IReadOnlyList<Entry> Committed { get; init; } = [];

    /// <summary>Confirmed and rejected reads.</summary>
    public IReadOnlyList<ReadState> Reads { get; init; } = [];

    /// <summary>Replicas that ask to join under a new incarnation. Only a leader reports them.</summary>
    public IReadOnlyList<Member> JoinRequests { get; init; } = [];
}
