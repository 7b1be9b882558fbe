using System.Globalization;
using Lattice.Core.Catalog;
using Microsoft.Extensions.Logging;

namespace Lattice.Silo.Configuration;

/// <summary>Definitions of all keys in the configuration file.</summary>
internal static class SettingsSchema
{
    public const string Peers = "cluster.peers";
    public const int MaxNode = 999;
    public const int LargestKey = 60_000;
    public const int LargestValue = 3 << 20;
    public static readonly string[] PeerKeys = ["id", "address", "gateway"];

    private const int MetricsPortBase = 9000;

    public static IReadOnlyList<SettingDefinition> All { get; } =
    [
        Text("cluster", "name", "lattice", "Name of the cluster. Must be the same on all nodes."),
        Integer(
            "cluster",
            "shards",
            1,
            1,
            SystemCatalog.MaxGroups,
            "Number of data groups (shards) of a new cluster. Later, 'lattice admin split' and 'merge' change it. One group is fastest "
                + "unless its leader's machine is the bottleneck."
        ),
        .. PlacementSchema.Cluster,
        Integer(
                "cluster",
                "finalize_upgrade_hours",
                24,
                0,
                8760,
                "Hours that all nodes must run a newer version before the cluster enables its new features. After that, a "
                    + "downgrade is impossible. 0: only 'lattice admin finalize-upgrade' enables them."
            )
            .In("Cluster.FinalizeUpgradeAfter"),
        PlacementSchema.Zone,
        new(
            "membership",
            "provider",
            SettingKind.Text,
            (_, paths) => File.Exists(paths.MembershipFile) ? "sqlite" : "lattice",
            "Store of the Orleans membership table. \"lattice\": the cluster itself. \"sqlite\": a file, for nodes on one "
                + "host. \"postgresql\": a database, for several hosts. Clusters of version 0.1 use a database until their "
                + "membership is migrated."
        )
        {
            Choices =
            [
                ("lattice", MembershipProvider.Lattice),
                ("sqlite", MembershipProvider.Sqlite),
                ("postgresql", MembershipProvider.PostgreSql),
            ],
        },
        new(
            "membership",
            "connection",
            SettingKind.Text,
            (_, paths) => $"Data Source={paths.MembershipFile}",
            "ADO.NET connection string of the membership database. Required for PostgreSQL, for example "
                + "\"Host=db;Database=lattice;Username=lattice;Password=...\"."
        ),
        Integer("performance", "batch_size", 100, 1, 10_000, "Maximum number of write requests in one log entry."),
        Integer(
            "performance",
            "batch_timeout_ms",
            2,
            0,
            1000,
            "Maximum time in milliseconds that a write waits to be batched with others. Writes to an idle group never wait."
        ),
        new(
            "performance",
            "worker_threads",
            SettingKind.Integer,
            (_, _) => (long)Environment.ProcessorCount,
            "Number of threads that execute the Raft groups. The default is the number of cores."
        )
        {
            Min = 1,
            Max = 1024,
        },
        Integer("performance", "cache_size", 10_000, 0, 100_000_000, "Maximum number of records in the node's cache."),
        Integer(
            "performance",
            "memory_mb",
            0,
            0,
            1 << 24,
            "Memory in MiB that the node's caches and buffers are sized for. 0: a quarter of the machine or container, or all up to 2 GiB."
        ),
        Integer("consensus", "max_entries_per_append", 100, 1, 10_000, "Maximum number of log entries in one AppendEntries message."),
        Integer(
            "consensus",
            "heartbeat_ms",
            50,
            5,
            10_000,
            "Interval of the leader's heartbeats in milliseconds. Up to eight times as long while a group is idle."
        ),
        Integer(
            "consensus",
            "election_timeout_ms",
            500,
            50,
            60_000,
            "Minimum election timeout in milliseconds. Each timeout is random, between this value and twice this value. Must "
                + "be at least four times heartbeat_ms."
        ),
        Choice(
                "consensus",
                "read_mode",
                [("read-index", false), ("lease", true)],
                "How a leader confirms its leadership before it serves a read. \"read-index\": by messages to a majority. "
                    + "\"lease\": by its lease, without messages. Leases require that all clocks run at nearly the same rate, and "
                    + "do not stop while a machine is suspended."
            )
            .In("Consensus.LeaseReads"),
        new("storage", "data_dir", SettingKind.Text, (node, paths) => paths.DataOf(node), "Data directory of the node.")
        {
            Property = "Storage.DataDirectory",
        },
        Flag(
            "storage",
            "sync_on_write",
            true,
            "true: a write is acknowledged after a majority has synced it to disk. false: nodes sync in the background, and a "
                + "power failure of a majority may lose the latest writes."
        ),
        Integer("storage", "max_wal_size_mb", 64, 1, 1024, "Size of a segment of the write-ahead log, in MiB.")
            .In("Storage.MaxSegmentBytes"),
        Integer(
            "storage",
            "snapshot_interval",
            10_000,
            100,
            100_000_000,
            "Number of log entries between two checkpoints of a group. A checkpoint flushes the state to disk and compacts the "
                + "log. The log keeps the same number of entries for slow followers."
        ),
        Integer(
            "storage",
            "keep_snapshots",
            5,
            1,
            1000,
            "Number of snapshot files to keep. With more than 128 MiB of state, at most one of them is automatic."
        ),
        Integer("storage", "keep_changes_minutes", 10, 1, 10_080, "Minutes for which a group keeps the changes of watched keys."),
        Integer("storage", "keep_changes_mb", 64, 1, 4096, "MiB of changes in a group above which the oldest are deleted earlier."),
        Integer(
            "storage",
            "reserve_mb",
            256,
            0,
            1 << 20,
            "Minimum free space on the volume of the data directory, in MiB. Below it, the node rejects writes and transfers "
                + "its leaderships until enough space is free. 0: no minimum."
        ),
        Flag(
            "verification",
            "enabled",
            true,
            "Execute every write a second time with an independent reference model before it is acknowledged, and compare the "
                + "replicas' digests, possibly after the acknowledgement."
        ),
        Choice(
            "verification",
            "boot_check",
            [("limited", "limited"), ("full", "full"), ("background", "background")],
            "How much of the state is checked against its digests before the node serves requests. limited: as much as two seconds allow, "
                + "or all if the scrub is off. full: all. background: none. The scrub checks the rest, and each read checks its record."
        ),
        Choice(
                "verification",
                "on_divergence",
                [("halt", false), ("rebuild", true)],
                "halt: a diverged node stays down until an operator clears it. rebuild: it keeps its data as evidence, and takes all "
                    + "data from the other nodes if a majority agrees; at most once a day."
            )
            .In("Verification.RebuildsOnDivergence"),
        Integer(
            "verification",
            "scrub_mb_per_second",
            8,
            0,
            10_000,
            "Rate in MiB/s at which the background scrub reads and checks the node's data. "
                + "It is higher if the state would take more than six hours. 0: no scrub."
        ),
        Flag(
            "verification",
            "allow_drills",
            false,
            "Allow 'lattice admin drill' to inject real faults that stop this node, for exercises on test clusters."
        ),
        Flag(
            "verification",
            "redact_values",
            false,
            "Omit values from divergence reports. Keys, and the lengths and hashes of values, are always included."
        ),
        Integer(
            "verification",
            "keep_divergence_mb",
            4096,
            0,
            10_000_000,
            "Maximum size in MiB of the log, snapshots and state that 'lattice admin clear-divergence' archives in divergence/ "
                + "for an investigation. Once the node is up to date again, the excess is deleted, the oldest snapshots and "
                + "log segments first. The report is always kept."
        ),
        Integer(
            "limits",
            "max_key_bytes",
            1024,
            16,
            LargestKey,
            "Maximum size of a key in bytes. Like all limits, fixed when the cluster is bootstrapped."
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
            "Maximum number of operations, and of conditions, in one transaction. Fixed when the cluster is bootstrapped."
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
        Flag("network", "tcp_nodelay", true, "Send small messages immediately (TCP_NODELAY) instead of waiting to fill a packet.")
            .In("TcpNoDelay"),
        Integer(
                "network",
                "max_connections",
                10_000,
                16,
                1_000_000,
                "Maximum number of client connections. A client has one to each node, and one remote address may use half of them. "
                    + "Never more than half of the files that the process may open."
            )
            .In("MaxConnections"),
        Flag(
                "network",
                "gateway_on_all_addresses",
                false,
                "Let the gateway listen on all addresses of the host, also on 127.0.0.1 for a forwarded port. Otherwise it listens "
                    + "only on its address in the peers."
            )
            .In("HasGatewayOnAllAddresses"),
        Choice(
            "ai",
            "provider",
            [("none", AiProvider.None), ("openai", AiProvider.OpenAi), ("anthropic", AiProvider.Anthropic), ("ollama", AiProvider.Ollama)],
            "Provider of a language model that also analyses divergence reports. \"openai\" is any endpoint with OpenAI's chat "
                + "API. The rule-based analysis always runs and needs no model."
        ),
        Optional(
            "ai",
            "endpoint",
            "URL of the model's API, for example \"http://127.0.0.1:8000/v1\". Empty: the provider's default; for ollama, this machine."
        ),
        Optional("ai", "model", "Name of the model. Required for every provider except \"none\"."),
        Optional(
                "ai",
                "api_key_env",
                "Name of the environment variable that contains the API key. "
                    + "Do not write the key itself into this file. Empty: no key is sent."
            )
            .In("Ai.ApiKeyVariable"),
        Integer(
            "ai",
            "timeout_seconds",
            20,
            1,
            600,
            "Timeout of a request to the model, in seconds. A diverged node stops serving before the request."
        ),
        Flag(
            "ai",
            "send_values",
            false,
            "Send stored values to a model on this machine, unless redact_values is set. A model elsewhere never receives values."
        ),
        Optional(
            "security",
            "tokens_file",
            "File with client tokens, for example \"/etc/lattice/tokens.json\". If set, clients must send a token from this "
                + "file or from the cluster; 'lattice token create' creates both kinds. The file need not exist. Empty: "
                + "clients need no token, which a cluster that has required them permits only with allow_downgrade."
        ),
        Optional(
            "security",
            "operator_token_file",
            "File with the token for commands that read this configuration. LATTICE_TOKEN and --token-file take precedence. Empty: none."
        ),
        Optional(
            "security",
            "cluster_secret_file",
            "File with a secret that all nodes share, for example \"/etc/lattice/cluster.secret\". Connections from nodes "
                + "without the secret are rejected. Required with tokens_file, unless TLS is configured. Empty: none."
        ),
        Optional(
                "security",
                "tls_certificate",
                "PEM file with the certificate of this node. Enables mutual TLS on the ports for nodes and clients. Certificates "
                    + "of nodes need the extended key usages serverAuth and clientAuth, those of clients clientAuth alone. Empty: "
                    + "no TLS."
            )
            .In("Security.Tls.CertificateFile"),
        Optional("security", "tls_key", "PEM file with the private key of tls_certificate.").In("Security.Tls.KeyFile"),
        Optional(
                "security",
                "tls_ca",
                "PEM file with the certificate authority of nodes and clients, a root or an intermediate one. "
                    + "It must sign no other certificates."
            )
            .In("Security.Tls.AuthorityFile"),
        Choice(
                "security",
                "client_certificates",
                [("required", false), ("optional", true)],
                "Whether clients of the gateway and the etcd endpoint need a certificate with TLS. \"optional\" leaves their "
                    + "authentication to tokens. Nodes always need one."
            )
            .In("Security.AcceptsClientsWithoutCertificate"),
        Choice(
            "security",
            "http",
            [("plain", HttpSecurity.Plain), ("tls", HttpSecurity.Tls), ("mutual-tls", HttpSecurity.MutualTls)],
            "Transport security of the [metrics] endpoint. \"plain\": HTTP. \"tls\": HTTPS. \"mutual-tls\": HTTPS that "
                + "requires a client certificate signed by tls_ca."
        ),
        Flag(
                "security",
                "allow_downgrade",
                false,
                "Let the node run without tokens_file or TLS although its cluster requires them. The requirement ends when no node "
                    + "has the setting."
            )
            .In("Security.AllowsDowngrade"),
        .. ArchiveSettings.Schema,
        .. EtcdSettings.Schema,
        new(
            "metrics",
            "address",
            SettingKind.Address,
            (node, _) => string.Create(CultureInfo.InvariantCulture, $"127.0.0.1:{MetricsPortBase + node}"),
            "Address of the status page, metrics and health checks."
        )
        {
            Property = "MetricsAddress",
        },
        Flag("metrics", "show_data", false, "Show keys and values on the status page.").In("ShowsData"),
        Flag("metrics", "show_tokens", true, "Show the name, size and requests of each token in /metrics, which needs no token.")
            .In("ShowsTokens"),
        new(
            "metrics",
            "health_address",
            SettingKind.Address,
            (_, _) => "",
            "Address of an additional listener for /health only, always without TLS. Health probes succeed there even if the "
                + "[metrics] endpoint has no free connections. Empty: none."
        )
        {
            Property = "HealthAddress",
            MayBeEmpty = true,
        },
        Optional(
                "telemetry",
                "otlp_endpoint",
                "OTLP endpoint for metrics, traces and logs, for example \"http://127.0.0.1:4317\". Empty: the value of "
                    + "OTEL_EXPORTER_OTLP_ENDPOINT, if set."
            )
            .In("Telemetry.Endpoint"),
        Choice(
                "telemetry",
                "otlp_protocol",
                [("grpc", "grpc"), ("http/protobuf", "http/protobuf")],
                "Protocol of otlp_endpoint. Collectors usually listen on port 4317 for gRPC and on port 4318 for HTTP."
            )
            .In("Telemetry.Protocol"),
        Integer(
            "telemetry",
            "trace_one_in",
            1000,
            0,
            1_000_000,
            "Trace sampling: one request in this many starts a trace. 0: none. Requests that are part of a client's trace "
                + "follow the client's sampling."
        ),
        Flag(
                "telemetry",
                "orleans_dashboard",
                false,
                "Serve the Orleans dashboard at /orleans/ on the [metrics] address. It profiles every call and shows the state of "
                    + "grains. For developers of grains that run beside Lattice."
            )
            .In("OrleansDashboard"),
        Choice(
                "telemetry",
                "log_level",
                [("info", LogLevel.Information), ("debug", LogLevel.Debug), ("warn", LogLevel.Warning)],
                "Minimum level of log events. A change takes effect within seconds, without a restart."
            )
            .In("LogLevel"),
    ];

    public static SettingDefinition? Find(string section, string key) => All.FirstOrDefault(d => d.Section == section && d.Key == key);

    internal static SettingDefinition Integer(string section, string key, long value, long min, long max, string meaning) =>
        new(section, key, SettingKind.Integer, (_, _) => value, meaning) { Min = min, Max = max };

    private static SettingDefinition Text(string section, string key, string value, string meaning) =>
        new(section, key, SettingKind.Text, (_, _) => value, meaning);

    internal static SettingDefinition Optional(string section, string key, string meaning) =>
        Text(section, key, "", meaning) with
        {
            MayBeEmpty = true,
        };

    private static SettingDefinition Flag(string section, string key, bool value, string meaning) =>
        new(section, key, SettingKind.Boolean, (_, _) => value, meaning);

    private static SettingDefinition Choice(string section, string key, (string Text, object Value)[] choices, string meaning) =>
        new(section, key, SettingKind.Text, (_, _) => choices[0].Text, meaning) { Choices = choices };
}
