using Lattice.Core.Consensus;

namespace Lattice.Core.Histories;

/// <summary>The state of a group after its last entry.</summary>
public sealed record GroupEnd(uint Group, LogPosition Last, ulong Revision, UInt128 Digest);
