namespace Lattice.Core.Upgrade;

/// <summary>
/// How the feature levels differ in the execution of a log entry. An entry keeps the level at which it was written: a lagging replica, a
/// standby and the restore of an archive have to execute it exactly as its release did.
/// </summary>
internal readonly record struct EntryRules(int Level)
{
    /// <summary>A session that began beyond the end of the log is rejected, because a recovery has lost its writes.</summary>
    public bool RejectsLostSessions => Level >= 2;

    /// <summary>The prefix of system records is reserved. Nodes move slots, and commands count, set expiries and lock keys.</summary>
    public bool HasSystemRecords => Level >= 3;

    /// <summary>The last group of a transaction executes its part and the decision as one command.</summary>
    public bool HasDecisions => Level >= 5;

    /// <summary>A change record with several topics stays small, so that each topic can keep its share of the history.</summary>
    public bool SeparatesTopics => Level >= 5;

    /// <summary>A transaction can write the receipt of an idempotency key.</summary>
    public bool HasReceipts => Level >= 6;

    /// <summary>A primary can write the record with which it pauses for the promotion of its standby.</summary>
    public bool HasPauses => Level >= 6;

    /// <summary>Change records also have the changes of only the expiry, for exports.</summary>
    public bool RecordsNewExpiries => Level >= FeatureLevels.ExpiryChanges;
}
