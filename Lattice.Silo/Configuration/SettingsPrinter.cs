using System.Globalization;
using System.Text;
using Microsoft.Extensions.Logging;

namespace Lattice.Silo.Configuration;

/// <summary>Prints the effective settings as a configuration file, without secrets.</summary>
public static class SettingsPrinter
{
    private static readonly string[] ReportedSections = ["performance", "consensus", "storage", "verification", "limits"];

    /// <summary>Returns the text of the configuration file.</summary>
    public static string Print(NodeSettings settings)
    {
        var text = new StringBuilder();
        text.AppendLine(CultureInfo.InvariantCulture, $"# Effective settings of node {settings.Node}, from {settings.File}");
        Dictionary<string, object> values = Values(settings);
        foreach (IGrouping<string, SettingDefinition> section in SettingsSchema.All.GroupBy(d => d.Section))
        {
            text.AppendLine().AppendLine(CultureInfo.InvariantCulture, $"[{section.Key}]");
            foreach (SettingDefinition definition in section)
            {
                text.AppendLine(CultureInfo.InvariantCulture, $"{definition.Key} = {SettingsTemplate.Quote(values[definition.Name])}");
            }

            if (section.Key == "cluster")
            {
                foreach (PeerSettings peer in settings.Cluster.Peers)
                {
                    text.AppendLine()
                        .AppendLine("[[cluster.peers]]")
                        .AppendLine(CultureInfo.InvariantCulture, $"id = {peer.Id}")
                        .AppendLine(CultureInfo.InvariantCulture, $"address = {SettingsTemplate.Quote(peer.Address)}")
                        .AppendLine(CultureInfo.InvariantCulture, $"gateway = {SettingsTemplate.Quote(peer.Gateway)}");
                }
            }
        }

        return text.ToString();
    }

    /// <summary>Returns the settings for divergence reports, by full name. None is secret.</summary>
    internal static IReadOnlyDictionary<string, string> OfReports(NodeSettings settings) =>
        Values(settings)
            .Where(value => ReportedSections.Contains(value.Key.Split('.')[0]) && value.Key != "storage.data_dir")
            .ToDictionary(
                value => value.Key,
                value => Convert.ToString(value.Value, CultureInfo.InvariantCulture)!,
                StringComparer.Ordinal
            );

    private static Dictionary<string, object> Values(NodeSettings s) =>
        new(StringComparer.Ordinal)
        {
            ["cluster.name"] = s.Cluster.Name,
            ["cluster.shards"] = s.Cluster.Shards,
            ["cluster.finalize_upgrade_hours"] = s.Cluster.FinalizeUpgradeAfter.TotalHours,
            ["cluster.replicas"] = s.Cluster.Replicas,
            ["cluster.replace_after_minutes"] = s.Cluster.ReplaceAfter.TotalMinutes,
            ["cluster.split_mb"] = s.Cluster.SplitBytes >> 20,
            ["cluster.move_mb_per_second"] = s.Cluster.MoveBytesPerSecond >> 20,
            ["node.zone"] = s.Zone,
            ["membership.provider"] = SettingsTemplate.NameOf(s.Membership.Provider),
            ["membership.connection"] = ConnectionText.WithoutSecrets(s.Membership),
            ["performance.batch_size"] = s.Performance.BatchSize,
            ["performance.batch_timeout_ms"] = s.Performance.BatchTimeout.TotalMilliseconds,
            ["performance.worker_threads"] = s.Performance.WorkerThreads,
            ["performance.cache_size"] = s.Performance.CacheSize,
            ["consensus.max_entries_per_append"] = s.Consensus.MaxEntriesPerAppend,
            ["consensus.heartbeat_ms"] = s.Consensus.Heartbeat.TotalMilliseconds,
            ["consensus.election_timeout_ms"] = s.Consensus.ElectionTimeout.TotalMilliseconds,
            ["consensus.read_mode"] = s.Consensus.LeaseReads ? "lease" : "read-index",
            ["storage.data_dir"] = s.Storage.DataDirectory,
            ["storage.sync_on_write"] = s.Storage.SyncOnWrite,
            ["storage.max_wal_size_mb"] = s.Storage.MaxSegmentBytes >> 20,
            ["storage.snapshot_interval"] = s.Storage.SnapshotInterval,
            ["storage.keep_snapshots"] = s.Storage.KeepSnapshots,
            ["storage.keep_changes_minutes"] = (long)s.Storage.KeepChanges.TotalMinutes,
            ["storage.keep_changes_mb"] = s.Storage.KeepChangesBytes >> 20,
            ["storage.reserve_mb"] = s.Storage.ReserveBytes >> 20,
            ["verification.enabled"] = s.Verification.Enabled,
            ["verification.boot_check"] = s.Verification.CheckStateAtBoot ? "full" : "background",
            ["verification.scrub_mb_per_second"] = s.Verification.ScrubBytesPerSecond >> 20,
            ["verification.allow_drills"] = s.Verification.AllowDrills,
            ["verification.redact_values"] = s.Verification.RedactValues,
            ["verification.keep_divergence_mb"] = s.Verification.KeepDivergenceBytes >> 20,
            ["limits.max_key_bytes"] = s.Limits.MaxKeyBytes,
            ["limits.max_value_bytes"] = s.Limits.MaxValueBytes,
            ["limits.max_transaction_operations"] = s.Limits.MaxTransactionOperations,
            ["limits.max_scan_records"] = s.Limits.MaxScanRecords,
            ["limits.max_scan_bytes"] = s.Limits.MaxScanBytes,
            ["network.tcp_nodelay"] = s.TcpNoDelay,
            ["network.max_connections"] = s.MaxConnections,
            ["ai.provider"] = s.Ai.Provider.ToString().ToLowerInvariant(),
            ["ai.endpoint"] = s.Ai.Endpoint?.OriginalString ?? "",
            ["ai.model"] = s.Ai.Model,
            ["ai.api_key_env"] = s.Ai.ApiKeyVariable,
            ["ai.timeout_seconds"] = s.Ai.Timeout.TotalSeconds,
            ["ai.send_values"] = s.Ai.SendValues,
            ["security.tokens_file"] = s.Security.TokensFile,
            ["security.operator_token_file"] = s.Security.OperatorTokenFile,
            ["security.cluster_secret_file"] = s.Security.ClusterSecretFile,
            ["security.tls_certificate"] = s.Security.Tls?.CertificateFile ?? "",
            ["security.tls_key"] = s.Security.Tls?.KeyFile ?? "",
            ["security.tls_ca"] = s.Security.Tls?.AuthorityFile ?? "",
            ["security.http"] = s.Security.Http switch
            {
                HttpSecurity.Tls => "tls",
                HttpSecurity.MutualTls => "mutual-tls",
                _ => "plain",
            },
            ["etcd.address"] = s.Etcd.Address,
            ["etcd.quota_mb"] = s.Etcd.QuotaBytes >> 20,
            ["etcd.keep_revisions"] = s.Etcd.KeepRevisions,
            ["etcd.request_timeout_seconds"] = s.Etcd.RequestTimeout.TotalSeconds,
            ["metrics.address"] = s.MetricsAddress,
            ["metrics.health_address"] = s.HealthAddress,
            ["metrics.show_data"] = s.ShowsData,
            ["telemetry.otlp_endpoint"] = s.Telemetry.Endpoint?.OriginalString ?? "",
            ["telemetry.otlp_protocol"] = s.Telemetry.Protocol,
            ["telemetry.trace_one_in"] = s.Telemetry.TraceOneIn,
            ["telemetry.log_level"] = s.LogLevel switch
            {
                LogLevel.Debug => "debug",
                LogLevel.Warning => "warn",
                _ => "info",
            },
            ["telemetry.orleans_dashboard"] = s.OrleansDashboard,
        };
}
