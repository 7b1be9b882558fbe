namespace Lattice.Core.Consensus;

/// <summary>
/// Thrown when a replica finds two facts that cannot both be true in Raft. Continuing could lose or fork acknowledged writes, so
/// the replica must stop. The step that found it has changed nothing on disk.
/// </summary>
internal sealed class InvariantViolationException : Exception
{
    /// <param name="rule">The violated invariant.</param>
    /// <param name="seen">The observed fact, as a sentence without its full stop.</param>
    /// <param name="known">The earlier fact that it contradicts, in the same form but starting in lower case.</param>
    /// <param name="why">Why both cannot be true, and the likely cause.</param>
    /// <param name="peer">Node whose message revealed it; 0: found in this replica alone.</param>
    public InvariantViolationException(Invariant rule, string seen, string known, string why, int peer = 0)
        : base($"{rule}: {seen}, but {known}. {why}.")
    {
        Rule = rule;
        Seen = seen;
        Known = known;
        Why = why;
        Peer = peer;
    }

    /// <summary>The violated invariant.</summary>
    public Invariant Rule { get; }

    /// <summary>The observed fact.</summary>
    public string Seen { get; }

    /// <summary>The earlier fact that it contradicts.</summary>
    public string Known { get; }

    /// <summary>Why both cannot be true, and the likely cause.</summary>
    public string Why { get; }

    /// <summary>Node whose message revealed it; 0: found in this replica alone. Either of the two nodes may be faulty.</summary>
    public int Peer { get; }
}
