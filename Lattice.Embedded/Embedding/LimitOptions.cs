namespace Lattice.Silo.Embedding;

/// <summary><c>[limits]</c>: Sizes of keys, values, transactions and scans. Fixed when the cluster is bootstrapped.</summary>
public sealed class LimitOptions : OptionsSection
{
    internal LimitOptions() { }

    /// <summary><c>max_key_bytes</c>: Maximum size of a key in bytes.</summary>
    public int? MaxKeyBytes { get; set; }

    /// <summary><c>max_value_bytes</c>: Maximum size of a value in bytes.</summary>
    public int? MaxValueBytes { get; set; }

    /// <summary><c>max_transaction_operations</c>: Maximum number of operations, and of conditions, in one transaction.</summary>
    public int? MaxTransactionOperations { get; set; }

    /// <summary><c>max_scan_records</c>: Maximum number of records in a page of a scan.</summary>
    public int? MaxScanRecords { get; set; }

    /// <summary><c>max_scan_bytes</c>: Maximum total size of the keys and values in a page of a scan, in bytes.</summary>
    public int? MaxScanBytes { get; set; }
}
