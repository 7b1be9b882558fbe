using Lattice.Core.State;

namespace Lattice.Core.Replication;

/// <summary>A query batch in a replica.</summary>
/// <param name="Round">Null for a local read.</param>
internal readonly record struct Query(ReadOnlyMemory<byte> Batch, Action<Outcome> Completed, ReadRound? Round = null)
{
    /// <summary>The page for whose locks it has waited, and since when; null if it has not.</summary>
    public (LockedPage Page, long Since)? Waited { get; init; }
}
