using Lattice.Core.Commands;
using Lattice.Core.Consensus;
using Lattice.Core.Verification;

namespace Lattice.Core.Replication;

/// <summary>Status of a replica: an immutable snapshot, which its loop publishes for any thread.</summary>
public sealed record ReplicaStatus
{
    /// <summary>The group; 0 is the system group.</summary>
    public required uint Group { get; init; }

    public RaftRole Role { get; init; }

    public ulong Term { get; init; }

    /// <summary>The known leader; 0: none.</summary>
    public int Leader { get; init; }

    /// <summary>During recovery from a complete loss: nodes whose response is missing.</summary>
    public IReadOnlyList<int> SilentMembers { get; init; } = [];

    /// <summary>
    /// During recovery from a complete loss: whether an operator has to decide (<see cref="RaftNode.RecoveryNeedsDecision"/>).
    /// </summary>
    public bool NeedsDecision { get; init; }

    public ulong Commit { get; init; }

    /// <summary>Commit index of a few seconds ago; 0: unknown yet.</summary>
    public ulong EarlierCommit { get; init; }

    public LogPosition Applied { get; init; }

    /// <summary>Revision of the last applied write.</summary>
    internal ulong Revision { get; init; }

    /// <summary>First index in the log.</summary>
    internal ulong FirstIndex { get; init; }

    /// <summary>Last index in the log.</summary>
    public ulong LastIndex { get; init; }

    /// <summary>Term of the last log entry.</summary>
    public ulong LastTerm { get; init; }

    /// <summary>Size of the uncompacted log in bytes.</summary>
    public long LogBytes { get; init; }

    public Configuration Configuration { get; init; } = Configuration.Empty;

    /// <summary>The slots of the group since some have moved; null before.</summary>
    internal SlotTable? Slots { get; init; }

    /// <summary>Result of comparing the state with the other replicas.</summary>
    public VerificationState Verification { get; init; }

    /// <summary>
    /// Whether the replica serves reads. False while no other replica has confirmed its state, or while the replicas differ.
    /// </summary>
    public bool Serves { get; init; }

    /// <summary>Digest of the state after <see cref="Applied"/>.</summary>
    internal UInt128 Digest { get; init; }

    /// <summary>Last entry after which another replica had the same digest.</summary>
    public ulong AgreedIndex { get; init; }

    /// <summary>Bytes that have arrived of a copy of the leader's state; 0 without one.</summary>
    public long CopiedBytes { get; init; }

    /// <summary>Writes that are not in an entry yet.</summary>
    internal int WaitingWrites { get; init; }

    /// <summary>
    /// How far the clock for expiry is ahead of the wall clock, in milliseconds. Above 0 after most nodes had a wrong wall clock.
    /// </summary>
    public ulong ClockAheadMs { get; init; }

    /// <summary>Messages dropped because the replica's inbox was full.</summary>
    internal long DroppedMessages { get; init; }

    /// <summary>
    /// Digest at an entry, for a comparison from outside. Without verification, only the digest of the current state is known.
    /// </summary>
    internal DigestSample Sample(int node, ulong incarnation, DigestRing? digests, ulong index)
    {
        UInt128? digest = null;
        if (digests is null)
        {
            digest = index == Applied.Index ? Digest : null;
        }
        else if (digests.TryGet(index, out _, out UInt128 known))
        {
            digest = known;
        }

        return new DigestSample
        {
            Node = node,
            Incarnation = incarnation,
            State = Verification,
            Term = Term,
            Members = Configuration,
            First = digests?.First ?? Applied.Index,
            Last = digests?.Last.Index ?? Applied.Index,
            Index = index,
            Digest = digest,
        };
    }
}
