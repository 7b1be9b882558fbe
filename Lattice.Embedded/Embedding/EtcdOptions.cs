namespace Lattice.Silo.Embedding;

/// <summary><c>[etcd]</c>: Endpoint for etcd's clients.</summary>
public sealed class EtcdOptions : OptionsSection
{
    internal EtcdOptions() { }

    /// <summary><c>address</c>: host:port of the endpoint. Null: none.</summary>
    public string? Address { get; set; }

    /// <summary><c>quota_mb</c>: Maximum size of the key space with its history, in MiB.</summary>
    public int? QuotaMb { get; set; }

    /// <summary><c>keep_revisions</c>: Revisions that automatic compaction keeps. 0: all.</summary>
    public int? KeepRevisions { get; set; }

    /// <summary><c>keep_minutes</c>: Minutes of history that automatic compaction keeps. 0: no limit by age.</summary>
    public int? KeepMinutes { get; set; }

    /// <summary><c>max_operations</c>: Maximum number of operations in a transaction.</summary>
    public int? MaxOperations { get; set; }

    /// <summary><c>max_request_kb</c>: Maximum size of a write request, in KiB.</summary>
    public int? MaxRequestKb { get; set; }

    /// <summary><c>request_timeout_seconds</c>: Time for which a request waits for a leader and a majority.</summary>
    public int? RequestTimeoutSeconds { get; set; }
}
