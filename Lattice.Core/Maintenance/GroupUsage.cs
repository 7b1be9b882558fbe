namespace Lattice.Core.Maintenance;

/// <summary>Size and load of a replica.</summary>
/// <param name="Bytes">Estimated size on disk.</param>
/// <param name="Busy">Share of one core that its loop has used in about the last minute.</param>
/// <param name="IsShrinking">Whether the size still includes records of slots that have moved away.</param>
/// <param name="Leader">The node that leads the group; 0: unknown.</param>
public readonly record struct GroupUsage(long Bytes, double Busy = 0, bool IsShrinking = false, int Leader = 0);
