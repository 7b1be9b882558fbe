using Lattice.Core.Consensus;

namespace Lattice.Core.Replay;

/// <summary>Where the archiver stands in a group's log.</summary>
/// <param name="Archived">The last entry in the target. Replicas keep the later ones.</param>
/// <param name="Collected">The last entry that the archiver has.</param>
/// <param name="IsLacking">Whether the leader cannot continue from there, so that every replica has to try.</param>
public readonly record struct LogCursor(uint Group, ulong Archived, LogPosition Collected, bool IsLacking);
