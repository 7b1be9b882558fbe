using Lattice.Node.Settings;
using static Lattice.Node.Settings.SettingDefinition;

namespace Lattice.Silo.Configuration;

/// <summary><c>[limits]</c></summary>
/// <param name="MaxKeyBytes">Maximum size of a key.</param>
/// <param name="MaxValueBytes">Maximum size of a value.</param>
/// <param name="MaxTransactionOperations">Maximum number of operations, and of conditions, in a transaction.</param>
/// <param name="MaxScanRecords">Maximum number of records in a page of a scan.</param>
/// <param name="MaxScanBytes">Maximum size of a page of a scan.</param>
public sealed record LimitSettings(int MaxKeyBytes, int MaxValueBytes, int MaxTransactionOperations, int MaxScanRecords, int MaxScanBytes)
{
    internal const int LargestKey = 60_000;
    internal const int LargestValue = 3 << 20;

    internal static IEnumerable<SettingDefinition> Schema =>
        [
            Integer(
                "limits",
                "max_key_bytes",
                1024,
                16,
                LargestKey,
                "Maximum size of a key in bytes. Fixed when the cluster is bootstrapped."
            ),
            Integer(
                "limits",
                "max_value_bytes",
                1 << 20,
                1024,
                LargestValue,
                "Maximum size of a value in bytes. Fixed when the cluster is bootstrapped."
            ),
            Integer(
                "limits",
                "max_transaction_operations",
                128,
                1,
                255,
                "Maximum number of operations in one transaction. The same limit applies to the number of its conditions. Fixed "
                    + "when the cluster is bootstrapped."
            ),
            Integer(
                "limits",
                "max_scan_records",
                1000,
                1,
                100_000,
                "Maximum number of records in a page of a scan. Fixed when the cluster is bootstrapped."
            ),
            Integer(
                "limits",
                "max_scan_bytes",
                1 << 20,
                1024,
                64 << 20,
                "Maximum total size of the keys and values in a page of a scan, in bytes. Fixed when the cluster is bootstrapped."
            ),
        ];
}
