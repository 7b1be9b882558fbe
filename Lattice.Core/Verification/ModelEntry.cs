using Lattice.Core.Consensus;

namespace Lattice.Core.Verification;

/// <summary>A record in the reference model.</summary>
/// <param name="ExpiryMs">Expiry time; 0: never.</param>
/// <param name="Value">The value; of a stored record perhaps only the first bytes, or none.</param>
/// <param name="ValueLength">Bytes of the complete value.</param>
internal sealed record ModelRecord(ulong Revision, ulong ExpiryMs, ReadOnlyMemory<byte> Value, int ValueLength, UInt128 Hash);

/// <summary>Effect of an entry on a record, according to the reference model.</summary>
internal readonly record struct ModelEffect(ReadOnlyMemory<byte> Key, ModelRecord? Before, ModelRecord? After);

/// <summary>Effect of an entry, according to the reference model.</summary>
/// <param name="Effects">Effects on records, in order. Valid until the next entry is executed.</param>
/// <param name="Results">Results of the commands, for each write batch; empty: the entry has none.</param>
/// <param name="Revision">Revision after the entry.</param>
/// <param name="ClockMs">Clock after the entry.</param>
/// <param name="DigestDifference">Change of the sum of all row hashes.</param>
/// <param name="Members">The configuration, if the entry sets one.</param>
internal sealed record ModelEntry(
    IReadOnlyList<ModelEffect> Effects,
    IReadOnlyList<IReadOnlyList<ModelResult>> Results,
    ulong Revision,
    ulong ClockMs,
    UInt128 DigestDifference,
    Configuration? Members
);
