namespace Lattice.Core.Consensus;

/// <summary>
/// Rules that hold in every correct group. They are always checked at run time. The numbers are sent between nodes and never change
/// their meaning.
/// </summary>
internal enum Invariant : byte
{
    None = 0,

    /// <summary>A term has at most one leader (election safety).</summary>
    OneLeaderPerTerm = 1,

    /// <summary>A voter gives at most one vote in a term.</summary>
    OneVotePerTerm = 2,

    /// <summary>The term of a replica never decreases.</summary>
    TermMonotonic = 3,

    /// <summary>The commit index of a replica never decreases.</summary>
    CommitMonotonic = 4,

    /// <summary>The applied index of a replica never decreases.</summary>
    AppliedMonotonic = 5,

    /// <summary>A committed entry is never replaced (state machine safety).</summary>
    CommittedEntryKept = 6,

    /// <summary>Two logs with the same index and term of an entry agree on its content and on all entries before it.</summary>
    LogMatching = 7,

    /// <summary>The log of a leader holds every entry that was committed before its election.</summary>
    LeaderCompleteness = 8,

    /// <summary>Committed entries are in the log, and applied entries are committed.</summary>
    AppliedWithinCommitted = 9,

    /// <summary>Entries are applied in order, without gaps, and their terms never decrease.</summary>
    AppliedInOrder = 10,

    /// <summary>The timestamps of a term's entries never decrease, and neither does the clock of the state.</summary>
    StampedTimeMonotonic = 11,
}
