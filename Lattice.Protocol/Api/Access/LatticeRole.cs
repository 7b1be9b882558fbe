namespace Lattice.Grains.Access;

/// <summary>Permissions of a token. Each role includes the ones before it.</summary>
public enum LatticeRole
{
    /// <summary>No permissions.</summary>
    None = 0,

    /// <summary>Read records and the status of the cluster.</summary>
    Read = 1,

    /// <summary>Write records.</summary>
    Write = 2,

    /// <summary>Operate the cluster: membership, leadership, snapshots, backups, shutdown, fault injection.</summary>
    Admin = 3,
}
