using Lattice.Core.Catalog;
using Lattice.Node.Settings;
using Lattice.Silo.Configuration;

namespace Lattice.Embedded.Configuration;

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
    public static IReadOnlyDictionary<string, long> Given(GivenSettings values, Func<string, string, object> get) =>
        All.Where(s => values.Contains($"{s.Section}.{s.Key}"))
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
            .Select(s => DescribeIneffective(settings, catalog, $"{s.Section}.{s.Key}", settings.Bootstrap[s.Key], s.InEffect(catalog)));

    private static string DescribeIneffective(NodeSettings settings, SystemCatalog catalog, string name, long given, long inEffect)
    {
        var names = SettingNames.Of(settings);
        string problem = $"{names.InTable(name)} = {given} has no effect: the cluster '{catalog.Name}'";
        return name == "cluster.replicas"
            ? $"{problem} has replicas = {inEffect}. 'lattice admin rebalance --replicas N' changes that."
            : $"{problem} was bootstrapped with {inEffect} and keeps that. Write {names.Key(name)} = {inEffect}. "
                + "For another value, bootstrap a new cluster and copy the records.";
    }
}
