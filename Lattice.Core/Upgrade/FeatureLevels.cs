namespace Lattice.Core.Upgrade;

/// <summary>
/// Feature levels of this binary (<c>docs/upgrades.md</c>). A node writes the formats of the cluster's level. So nodes of two versions can
/// run together, and the older version can be started again until the level is raised. <see cref="EntryRules"/> has the differences.
/// </summary>
public static class FeatureLevels
{
    /// <summary>Lowest level of stored data.</summary>
    internal const int First = 1;

    /// <summary>Lowest level at which a node works, that of version 0.6.0. Data of a lower one is raised to it at the start.</summary>
    internal const int Oldest = 6;

    /// <summary>Change records also have the changes of only the expiry, for exports.</summary>
    public const int ExpiryChanges = 7;

    /// <summary>No node can run a version that keeps no list of withdrawals, so the lists have all that follow.</summary>
    public const int Withdrawals = 7;

    /// <summary>A cluster with a key gives no backup to a client that would not check it.</summary>
    public const int EncryptedBackups = 7;

    /// <summary>A promotion that loses writes gives the membership tables of applications a version above those of the lost time.</summary>
    public const int LostSiloVersions = 7;

#if LATTICE_NEXT
    /// <summary>The next version, as built by the tests of upgrades (-p:LatticeNext=true). This version rejects its entries.</summary>
    public const int Newest = 8;
#else
    /// <summary>Highest level that this binary supports.</summary>
    public const int Newest = 7;
#endif

    internal static LevelRange OfThisBinary => new(Oldest, Newest);
}
