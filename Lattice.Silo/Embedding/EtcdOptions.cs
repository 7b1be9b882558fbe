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

    /// <summary><c>request_timeout_seconds</c>: Time for which a request waits for a leader and a majority.</summary>
    public int? RequestTimeoutSeconds { get; set; }
}
