namespace Lattice.Core.Maintenance;

/// <summary>Progress of the scrub. Each round verifies all data once.</summary>
/// <param name="Completed">Number of completed rounds since the start.</param>
/// <param name="IsRunning">Whether a round is in progress.</param>
/// <param name="Part">The part being read: a group's state, the log or the snapshot files; empty: none.</param>
/// <param name="PartsDone">Number of completed parts of the round.</param>
/// <param name="Parts">Number of parts per round.</param>
/// <param name="Bytes">Bytes read in the current round, or in the last one.</param>
/// <param name="Difference">Damage that was found; null: none.</param>
public sealed record ScrubStatus(long Completed, bool IsRunning, string Part, int PartsDone, int Parts, long Bytes, string? Difference)
{
    /// <summary>Groups whose state has not been checked as a whole since the start.</summary>
    public IReadOnlyList<uint> UncheckedGroups { get; init; } = [];
}
