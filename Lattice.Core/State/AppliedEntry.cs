using Lattice.Core.Consensus;
using Lattice.Core.Storage;

namespace Lattice.Core.State;

/// <summary>An applied entry.</summary>
/// <param name="BatchResults">The results of its write batches, in order.</param>
/// <param name="Digest">Digest of the state after the entry (<c>docs/verification.md</c>).</param>
internal sealed record AppliedEntry(ulong Index, ulong Term, IReadOnlyList<ReadOnlyMemory<byte>> BatchResults, UInt128 Digest);

/// <summary>Entries that are executed in memory, but not committed.</summary>
/// <param name="Effects">Changes to records, in order; valid until the commit.</param>
/// <param name="EffectEnds">For each entry, the number of effects up to its end.</param>
/// <param name="Position">Position of the last entry.</param>
/// <param name="Configuration">The new members; null if they are unchanged.</param>
internal sealed record ExecutedEntries(
    IReadOnlyList<AppliedEntry> Entries,
    IReadOnlyList<Effect> Effects,
    IReadOnlyList<int> EffectEnds,
    LogPosition Position,
    ulong Revision,
    ulong ClockMs,
    Configuration? Configuration
);
