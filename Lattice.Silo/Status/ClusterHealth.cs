namespace Lattice.Silo.Status;

/// <summary>Health of a cluster.</summary>
public enum ClusterHealth
{
    /// <summary>All members are up and caught up.</summary>
    Healthy = 0,

    /// <summary>
    /// The cluster serves requests. However, a member is missing, behind, out of disk space, or unable to restart because the
    /// membership database is unavailable. Or writes do not reach the archive.
    /// </summary>
    Degraded = 1,

    /// <summary>At least one group has no majority or no leader, or no node runs.</summary>
    Unavailable = 2,

    /// <summary>No node answered in time, but not all refused the connection. The cluster may be healthy.</summary>
    Unknown = 3,
}
