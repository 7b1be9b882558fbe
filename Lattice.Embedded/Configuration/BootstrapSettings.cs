using System.Globalization;
using Lattice.Core.Catalog;

namespace Lattice.Silo.Configuration;

/// <summary>Settings that only the bootstrap of a cluster reads. An existing cluster keeps its values.</summary>
internal static class BootstrapSettings
{
    private static readonly (string Section, string Key, Func<SystemCatalog, long> InEffect)[] All =
    [
        ("cluster", "shards", c => c.Slots.Length),
        ("cluster", "replicas", c => c.Replicas),
        ("limits", "max_key_bytes", c => c.Limits.MaxKeyBytes),
        ("limits", "max_value_bytes", c => c.Limits.MaxValueBytes),
        ("limits", "max_transaction_operations", c => c.Limits.MaxTransactionOperations),
        ("limits", "max_scan_records", c => c.Limits.MaxScanRecords),
        ("limits", "max_scan_bytes", c => c.Limits.MaxScanBytes),
    ];

    /// <summary>The settings that the file contains. Defaults are omitted: they never conflict with the cluster.</summary>
    public static IReadOnlyDictionary<string, long> Given(SettingsValues values, Func<string, string, object> get) =>
        All.Where(s => values.LineOf($"{s.Section}.{s.Key}") > 0)
            .ToDictionary(s => s.Key, s => (long)get(s.Section, s.Key), StringComparer.Ordinal);

    /// <summary>Returns the settings with which the node would refuse to start on its data.</summary>
    public static IEnumerable<string> Conflicts(NodeSettings settings, SystemCatalog? catalog) =>
        catalog is null || string.Equals(catalog.Name, settings.Cluster.Name, StringComparison.Ordinal)
            ? []
            :
            [
                $"[cluster] name = \"{settings.Cluster.Name}\", but {settings.Storage.DataDirectory} belongs to the "
                    + $"cluster '{catalog.Name}'. "
                    + "Correct the name or use another data directory.",
            ];

    /// <summary>Returns a warning for each setting that differs from the cluster's value.</summary>
    public static IEnumerable<string> Ineffective(NodeSettings settings, SystemCatalog catalog) =>
        All.Where(s => settings.Bootstrap.TryGetValue(s.Key, out long wanted) && wanted != s.InEffect(catalog))
            .Select(s =>
                s.Key == "replicas"
                    ? $"[cluster] replicas = {settings.Bootstrap[s.Key]} has no effect: the cluster '{catalog.Name}' has "
                        + $"replicas = {catalog.Replicas}. 'lattice admin rebalance --replicas N' changes that."
                    : string.Create(
                        CultureInfo.InvariantCulture,
                        $"[{s.Section}] {s.Key} = {settings.Bootstrap[s.Key]} has no effect: "
                            + $"the cluster '{catalog.Name}' was bootstrapped with {s.InEffect(catalog)} and keeps that. "
                            + $"Write {s.Key} = {s.InEffect(catalog)}. For another value, bootstrap a new cluster and copy the records."
                    )
            );
}
