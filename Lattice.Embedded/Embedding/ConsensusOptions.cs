namespace Lattice.Silo.Embedding;

/// <summary><c>[consensus]</c>: Raft: heartbeats, elections and reads.</summary>
public sealed class ConsensusOptions : OptionsSection
{
    internal ConsensusOptions() { }

    /// <summary><c>max_entries_per_append</c>: Maximum number of log entries in one AppendEntries message.</summary>
    public int? MaxEntriesPerAppend { get; set; }

    /// <summary><c>heartbeat_ms</c>: Interval of the leader's heartbeats in milliseconds.</summary>
    public int? HeartbeatMs { get; set; }

    /// <summary><c>election_timeout_ms</c>: Minimum election timeout in milliseconds.</summary>
    public int? ElectionTimeoutMs { get; set; }

    /// <summary>
    /// <c>read_mode</c>: How a leader confirms its leadership before a read: "read-index" by messages, "lease" by its lease.
    /// </summary>
    public string? ReadMode { get; set; }
}
