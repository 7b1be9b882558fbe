namespace Lattice.Etcd.Snapshots;

/// <summary>What a snapshot of etcd holds.</summary>
/// <param name="Compacted">The revision up to which it has no history; 0: it has all.</param>
public sealed record SnapshotSummary(long Revision, long Compacted, long Keys, int Leases, int Users, int Roles, bool RequiresUsers);
