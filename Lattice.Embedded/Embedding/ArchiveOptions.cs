namespace Lattice.Silo.Embedding;

/// <summary><c>[archive]</c>: Continuous archive, from which any moment can be restored.</summary>
public sealed class ArchiveOptions : OptionsSection
{
    internal ArchiveOptions() { }

    /// <summary>
    /// <c>target</c>: A shared directory. With the package <c>LatticeKv.Archive.Buckets</c>, also <c>s3://BUCKET/PREFIX</c> or
    /// <c>azblob://ACCOUNT/CONTAINER/PREFIX</c>. Null: no archive.
    /// </summary>
    public string? Target { get; set; }

    /// <summary><c>key_file</c>: File with the keys of the archive. Null: no encryption.</summary>
    public string? KeyFile { get; set; }

    /// <summary><c>allow_unencrypted</c>: Allow a bucket as the target without <see cref="KeyFile"/>.</summary>
    public bool? AllowUnencrypted { get; set; }

    /// <summary><c>keep_days</c>: Days for which any moment can be restored.</summary>
    public int? KeepDays { get; set; }

    /// <summary><c>interval_seconds</c>: Time for which writes are collected before they are sent to the target.</summary>
    public int? IntervalSeconds { get; set; }

    /// <summary><c>max_log_mb</c>: Size in MiB up to which the log keeps the writes that the target does not have yet.</summary>
    public int? MaxLogMb { get; set; }
}
