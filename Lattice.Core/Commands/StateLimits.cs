namespace Lattice.Core.Commands;

/// <summary>
/// Limits of commands and queries, and of the state that a group keeps. Immutable. Refusals are part of the replicated behavior,
/// so all replicas must have the same limits.
/// </summary>
public sealed record StateLimits
{
    /// <summary>Maximum length of a key (<c>max_key_bytes</c>), in bytes, from 1 to 65,534.</summary>
    public int MaxKeyBytes { get; init; } = 1024;

    /// <summary>Maximum length of a value (<c>max_value_bytes</c>), in bytes.</summary>
    public int MaxValueBytes { get; init; } = 1 << 20;

    /// <summary>Maximum number of conditions, and of operations, in a command (<c>max_transaction_operations</c>), from 1 to 255.</summary>
    public int MaxTransactionOperations { get; init; } = 128;

    /// <summary>Maximum number of records in a page of a scan (<c>max_scan_records</c>).</summary>
    public int MaxScanRecords { get; init; } = 1000;

    /// <summary>
    /// Maximum size of the keys and values in a page of a scan (<c>max_scan_bytes</c>). A larger first record is returned alone.
    /// </summary>
    public int MaxScanBytes { get; init; } = 1 << 20;

    /// <summary>Maximum size of the records in the result of a write or query batch.</summary>
    public int MaxResultBytes { get; init; } = 8 << 20;

    /// <summary>
    /// Maximum number of client sessions in a group (<c>max_sessions</c>). Another session replaces the one that has been idle
    /// longest.
    /// </summary>
    public int MaxSessions { get; init; } = 20_000;

    /// <summary>Maximum number of remembered results of a session.</summary>
    public int MaxOutstandingPerSession { get; init; } = 4096;

    /// <summary>
    /// Maximum size of the remembered results of a session. A session that reaches it has to
    /// acknowledge results before it can execute more commands.
    /// </summary>
    public int MaxSessionResultBytes { get; init; } = 16 << 20;

    /// <summary>
    /// Minimum time for which an idle session is remembered (<c>session_timeout</c>), whatever the nodes' clocks say, unless
    /// another session replaces it (<see cref="MaxSessions"/>). A client must not retry a command that is older.
    /// </summary>
    public TimeSpan SessionTimeout { get; init; } = TimeSpan.FromMinutes(5);

    /// <summary>
    /// Maximum number of expired records that one log entry removes. The others are invisible, and later entries remove them.
    /// </summary>
    public int MaxExpiriesPerEntry { get; init; } = 512;

    /// <summary>Maximum number of idle sessions that one log entry removes.</summary>
    public int MaxSessionExpiriesPerEntry { get; init; } = 64;

    /// <summary>Number of locked keys in a group from which further transactions over groups wait.</summary>
    internal const int MaxLockedKeys = 65_536;

    /// <summary>Bytes of values that an entry rewrites with another expiry, from which further such commands wait.</summary>
    internal const int MaxRewrittenBytes = 8 << 20;

    /// <summary>Bytes of replaced values in the changes of an entry, from which further ones are omitted.</summary>
    internal const int MaxPreviousBytes = 16 << 20;

    /// <summary>Cost of scanning a record, in addition to its size, in bytes.</summary>
    internal const int CostOfScannedRecord = 128;

    /// <summary>
    /// Maximum size of the remembered results in the result of one write batch. All outstanding results of a session together are
    /// smaller, so only a client that requests the same result repeatedly reaches this limit.
    /// </summary>
    internal long MaxRepeatedBytes => MaxSessionResultBytes + (long)MaxResultBytes + (1 << 20);

    /// <summary>
    /// Maximum number of bytes scanned for a page, apart from its last record. Expired records and values left out of the answer
    /// count too, since every record is verified while the group waits.
    /// </summary>
    internal long MaxScannedBytes => (8L * MaxScanBytes) + ((long)CostOfScannedRecord * MaxScanRecords);
}
