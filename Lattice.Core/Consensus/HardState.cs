namespace Lattice.Core.Consensus;

/// <summary>State that must survive a restart (Raft paper, figure 2).</summary>
/// <param name="Term">Latest term seen.</param>
/// <param name="Vote">Candidate that received this replica's vote in <paramref name="Term"/>; 0: none.</param>
/// <param name="Commit">Highest index known to be committed. Losing it costs time but is safe.</param>
internal readonly record struct HardState(ulong Term, int Vote, ulong Commit);
