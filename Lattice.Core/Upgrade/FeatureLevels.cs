namespace Lattice.Core.Upgrade;

/// <summary>
/// Feature levels of this binary (<c>docs/upgrades.md</c>). A level determines which formats may be written and which features may
/// be used. A binary reads the formats of all levels that it supports, and writes those of the cluster's level. So nodes of two
/// versions can run together, and the older version can be started again until the level is raised.
/// </summary>
public static class FeatureLevels
{
    /// <summary>Level of a cluster that has not recorded one yet.</summary>
    internal const int First = 1;

    /// <summary>
    /// Revisions and sessions are unique over the life of the cluster: a recovery raises the revision, and sessions of an abandoned
    /// history are rejected.
    /// </summary>
    internal const int UniqueRevisions = 2;

    /// <summary>Frames contain the sender's time, so that one wrong clock cannot change the time of a group.</summary>
    public const int CalendarInFrames = 2;

    /// <summary>Nodes connect to each other without Orleans, so the membership table can be stored in the system group.</summary>
    public const int MembershipInCluster = 2;

    /// <summary>Slots can move from one group to another.</summary>
    public const int SlotMoves = 3;

    /// <summary>Idle groups hibernate, and nodes send one heartbeat for all of them.</summary>
    internal const int Hibernation = 3;

    /// <summary>Counters, changes of expiry, transactions over slots, leases and watches.</summary>
    internal const int SystemRecords = 3;

    /// <summary>Tokens with grants, quotas or a certificate; users, roles and imports of the etcd endpoint.</summary>
    public const int Permissions = 4;

    /// <summary>Each watched prefix keeps a share of the history, so change records are deleted out of order.</summary>
    internal const int HistoryShares = 5;

    /// <summary>The last group of a transaction executes its part and the decision as one command.</summary>
    public const int Decisions = 5;

    /// <summary>The cluster has a history id, and each recovery begins a new history.</summary>
    internal const int Histories = 6;

    /// <summary>A transaction can write the receipt of an idempotency key.</summary>
    public const int Receipts = 6;

    /// <summary>The record with which a primary pauses for the promotion of its standby.</summary>
    internal const int Pauses = 6;

    /// <summary>Change records also have the changes of only the expiry, for exports.</summary>
    public const int ExpiryChanges = 7;

#if LATTICE_NEXT
    // The next version, as built by the tests of upgrades (-p:LatticeNext=true). Every entry contains the level at which it was
    // written, so the current version rejects entries of the next one.

    /// <summary>Lowest level that this binary supports.</summary>
    public const int Oldest = 2;

    /// <summary>Highest level that this binary supports.</summary>
    public const int Newest = 8;
#else
    /// <summary>Lowest level that this binary supports.</summary>
    internal const int Oldest = 1;

    /// <summary>Highest level that this binary supports.</summary>
    public const int Newest = 7;
#endif

    internal static LevelRange OfThisBinary => new(Oldest, Newest);
}
