namespace Lattice.Core.Consensus;

/// <summary>Stateless invariants of a replica's log, checked wherever the log changes.</summary>
internal static class LogRules
{
    /// <summary>Explains a committed entry that the leader does not have.</summary>
    public const string LostEntries =
        "Every leader holds all committed entries. Either other nodes have lost committed entries, for example by the rollback of a "
        + "virtual machine, or the cluster was restored or recovered without this node. Keep a copy of its data directory, then "
        + "start it with an empty one";

    /// <summary>The log includes every applied entry.</summary>
    public static void StateLiesWithin(ulong applied, ulong last)
    {
        if (applied > last)
        {
            throw new InvariantViolationException(
                Invariant.AppliedWithinCommitted,
                $"The state contains entry {applied}",
                $"the log ends at entry {last}",
                "Entries are applied only from a durable log, so this log and this state do not belong together"
            );
        }
    }

    /// <summary>The entries of an append have no gaps, their terms do not decrease, and no term is later than the leader's.</summary>
    public static void CheckAppend(Message append)
    {
        ulong term = append.LogTerm;
        for (int i = 0; i < append.Entries.Count; i++)
        {
            Entry entry = append.Entries[i];
            if (entry.Index != append.Index + (ulong)i + 1 || entry.Term < term)
            {
                throw NotAPiece(append, entry, append.Index + (ulong)i, term);
            }

            term = entry.Term;
        }

        if (term > append.Term)
        {
            throw BeyondLeader(append, term);
        }
    }

    /// <summary>If the entry before an append is committed here, the leader holds the same one.</summary>
    /// <param name="leader">Node id of the leader.</param>
    /// <param name="previous">Entry before the append.</param>
    /// <param name="own">Term of the committed entry at that index in this log.</param>
    public static void AgreesWithCommitted(int leader, LogPosition previous, ulong own)
    {
        if (own != previous.Term)
        {
            throw new InvariantViolationException(
                Invariant.LeaderCompleteness,
                $"The leader, node {leader}, holds entry {previous.Index} of term {previous.Term}",
                $"that entry is committed here with term {own}",
                LostEntries,
                leader
            );
        }
    }

    /// <summary>Entries with the same index and term are identical.</summary>
    public static void IsSameEntry(Entry held, Entry sent, int leader)
    {
        if (held.Kind != sent.Kind || !held.Data.Span.SequenceEqual(sent.Data.Span))
        {
            throw new InvariantViolationException(
                Invariant.LogMatching,
                $"The leader, node {leader}, sends entry {sent.Index} of term {sent.Term} as {sent.Kind} of {sent.Data.Length} bytes",
                $"this log holds another {held.Kind} of {held.Data.Length} bytes under that index and term",
                "The leader of a term creates an entry once, and it never changes. Either one of the copies was damaged in "
                    + "memory or on disk, or the term had two leaders",
                leader
            );
        }
    }

    /// <summary>A committed entry is never replaced.</summary>
    public static void KeepsCommitted(Entry replacing, ulong commit, ulong own, int leader)
    {
        if (replacing.Index <= commit)
        {
            throw new InvariantViolationException(
                Invariant.CommittedEntryKept,
                $"The leader's entry {replacing.Index} of term {replacing.Term} would replace an entry of term {own}",
                $"the commit index of this replica is {commit}",
                LostEntries,
                leader
            );
        }
    }

    public static void HasNoGap(ulong next, ulong last)
    {
        if (next > last + 1)
        {
            throw new InvariantViolationException(
                Invariant.LogMatching,
                $"Entry {next} was about to be appended",
                $"the log ends at entry {last}",
                "A log has no gaps"
            );
        }
    }

    /// <summary>Only entries in the log are committed.</summary>
    public static void IsHeld(ulong committed, ulong last)
    {
        if (committed > last)
        {
            throw new InvariantViolationException(
                Invariant.AppliedWithinCommitted,
                $"Entry {committed} was about to be committed",
                $"the log ends at entry {last}",
                "Only entries that a majority holds are committed, and this replica was counted in it"
            );
        }
    }

    /// <summary>Only entries that were handed out are applied. They are committed and durable.</summary>
    public static void WasHandedOut(ulong applied, ulong handedOut)
    {
        if (applied > handedOut)
        {
            throw new InvariantViolationException(
                Invariant.AppliedWithinCommitted,
                $"Entry {applied} was reported as applied",
                $"only entries up to {handedOut} were handed out",
                "Entries are applied only once they are committed and durable"
            );
        }
    }

    /// <summary>A snapshot never moves a replica back.</summary>
    public static void MovesForward(ulong snapshot, ulong commit)
    {
        if (snapshot < commit)
        {
            throw new InvariantViolationException(
                Invariant.CommitMonotonic,
                $"A snapshot up to entry {snapshot} was installed",
                $"the commit index of this replica is {commit}",
                "A snapshot never moves a replica back"
            );
        }
    }

    private static InvariantViolationException NotAPiece(Message append, Entry entry, ulong before, ulong term) =>
        new(
            Invariant.LogMatching,
            $"The leader, node {append.From}, sends entry {entry.Index} of term {entry.Term}",
            $"it follows entry {before} of term {term} in the same append",
            "A log has no gaps and its terms never decrease. Either the leader's log or this append is damaged",
            append.From
        );

    private static InvariantViolationException BeyondLeader(Message append, ulong term) =>
        new(
            Invariant.LogMatching,
            $"The leader, node {append.From}, sends an entry of term {term}",
            $"it leads term {append.Term}",
            "A leader's log has no entries of later terms than its own",
            append.From
        );
}
