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
            "Number of data groups that a new cluster starts with. To change it later, use 'lattice admin split' and 'merge'. "
                + "One group is fastest, unless the machine of its leader is the bottleneck."
        ),
        .. PlacementSchema.Cluster,
        Integer(
                "cluster",
                "finalize_upgrade_hours",
                24,
                0,
                8760,
                "Hours for which all nodes must have run a newer version before the cluster enables that version's features. "
                    + "After that, a downgrade is impossible. 0: wait for 'lattice admin finalize-upgrade'."
            )
            .In("Cluster.FinalizeUpgradeAfter"),
        PlacementSchema.Zone,
        new(
            "membership",
            "provider",
            SettingKind.Text,
            (_, paths) => File.Exists(paths.MembershipFile) ? "sqlite" : "lattice",
            "Where the Orleans membership table, the list of running nodes, is stored. \"lattice\": in the cluster itself. "
                + "\"sqlite\": in a file, for nodes on one host. \"postgresql\": in a database, for several hosts. A cluster that "
                + "was created with version 0.1 uses a database until you run 'lattice admin move-membership'."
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
            "ADO.NET connection string of the membership database, for the providers \"sqlite\" and \"postgresql\". Required "
                + "for PostgreSQL, for example \"Host=db;Database=lattice;Username=lattice;Password=...\"."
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
            "Memory in MiB from which the node derives the sizes of its caches and buffers. 0: a quarter of the memory of the "
                + "machine or container, but at least 2 GiB, or all of it if there is less."
        ),
        Integer("consensus", "max_entries_per_append", 100, 1, 10_000, "Maximum number of log entries in one AppendEntries message."),
        Integer(
            "consensus",
            "heartbeat_ms",
            50,
            5,
            10_000,
            "Interval of the leader's heartbeats in milliseconds. While a group is idle, the interval grows to up to eight "
                + "times this value."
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
                "How a leader makes sure that it still leads before it serves a read. \"read-index\": it asks a majority. "
                    + "\"lease\": it relies on a time lease and asks no other node, which is faster. \"lease\" is correct only if all "
                    + "clocks run at nearly the same rate and keep running while a machine is suspended."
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
            "true: a write is acknowledged after a majority of the nodes has synced it to disk. false: nodes sync in the "
                + "background, so the latest writes may be lost if a majority of the nodes loses power."
        ),
        Integer(
                "storage",
                "max_wal_size_mb",
                64,
                1,
                1024,
                "Size in MiB of one file (segment) of the write-ahead log. It does not limit the size of the whole log."
            )
            .In("Storage.MaxSegmentBytes"),
        Integer(
            "storage",
            "snapshot_interval",
            10_000,
            100,
            100_000_000,
            "Number of log entries between two checkpoints of a group. A checkpoint flushes the state to disk and drops old "
                + "log entries. This many entries stay in the log, so that slow followers can catch up without a snapshot."
        ),
        Integer(
            "storage",
            "keep_snapshots",
            5,
            1,
            1000,
            "Number of snapshot files to keep in snapshots/. If the state exceeds 128 MiB, the node keeps only the newest of "
                + "the files that it writes automatically; the others come from 'lattice admin snapshot'."
        ),
        Integer(
            "storage",
            "keep_changes_minutes",
            10,
            1,
            10_080,
            "Minutes for which a group keeps the changes of watched keys. An interrupted watch can resume within this time."
        ),
        Integer(
            "storage",
            "keep_changes_mb",
            64,
            1,
            4096,
            "Maximum size in MiB of the changes that a group keeps for watches. Above it, the oldest changes are deleted "
                + "before keep_changes_minutes have passed."
        ),
        Integer(
            "storage",
            "reserve_mb",
            256,
            0,
            1 << 20,
            "Minimum free space on the volume of the data directory, in MiB. With less, the node rejects writes and hands the "
                + "groups that it leads to other nodes, until enough space is free again. 0: no minimum."
        ),
        Flag(
            "verification",
            "enabled",
            true,
            "Detect wrong data. Every write is executed a second time by an independent reference model before it is "
                + "acknowledged. The replicas also compare digests (hashes) of their states, which may happen after the "
                + "acknowledgement. false also switches off the check at the start and the scrub."
        ),
        Choice(
            "verification",
            "boot_check",
            [("limited", "limited"), ("full", "full"), ("background", "background")],
            "How much of its state a starting node checks before it serves requests. \"limited\": as much as two seconds "
                + "allow, or all if the scrub is off. \"full\": all. \"background\": nothing. The scrub checks the rest while the "
                + "node runs, and each read checks the record that it returns."
        ),
        Choice(
                "verification",
                "on_divergence",
                [("halt", false), ("rebuild", true)],
                "What a node does when it finds its state wrong. \"halt\": it stays down until you run 'lattice admin "
                    + "clear-divergence'. \"rebuild\": it moves its data to divergence/ and copies all data from the other nodes. It "
                    + "does that at most once a day, and only if a majority of the replicas agree with each other."
            )
            .In("Verification.RebuildsOnDivergence"),
        Integer(
            "verification",
            "scrub_mb_per_second",
            8,
            0,
            10_000,
            "Rate in MiB/s of the scrub, which reads and checks all data of the node in the background. The scrub reads "
                + "faster if it would otherwise need more than six hours for the state. 0: no scrub."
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
            "Maximum size in MiB of the log, snapshot files and state that 'lattice admin clear-divergence' keeps in "
                + "divergence/ for an investigation. The limit applies once the node is up to date again. Snapshot files are "
                + "deleted first, then the oldest log segments, then the state. The report is always kept."
        ),
        Integer("limits", "max_key_bytes", 1024, 16, LargestKey, "Maximum size of a key in bytes. Fixed when the cluster is bootstrapped."),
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
        Flag("network", "tcp_nodelay", true, "Send small messages immediately (TCP_NODELAY) instead of waiting to fill a packet.")
            .In("TcpNoDelay"),
        Integer(
                "network",
                "max_connections",
                10_000,
                16,
                1_000_000,
                "Maximum number of client connections to this node. Each client opens one connection to each node. One remote "
                    + "address may use half of the maximum. The node also never uses more than half of the process's limit of open "
                    + "files for clients."
            )
            .In("MaxConnections"),
        Flag(
                "network",
                "gateway_on_all_addresses",
                false,
                "true: the gateway, the port for clients, listens on all addresses of the host. That includes 127.0.0.1, which a "
                    + "forwarded port needs. false: it listens only on this node's gateway address in [[cluster.peers]]."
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
            "Timeout of a request to the model, in seconds. A diverged node has already stopped serving when it asks the " + "model."
        ),
        Flag(
            "ai",
            "send_values",
            false,
            "Include the values of records in requests to the model. Applies only if the model runs on this machine and "
                + "[verification] redact_values is false. A model on another machine never receives values."
        ),
        Optional(
            "security",
            "tokens_file",
            "File with access tokens, for example \"/etc/lattice/tokens.json\". Setting it switches authentication on, even "
                + "if the file does not exist. Clients must then send a token that is stored in this file or in the cluster; "
                + "'lattice token create' creates both kinds. Empty: clients need no token. If the cluster has required tokens "
                + "before, the node then starts only with allow_downgrade."
        ),
        Optional(
            "security",
            "operator_token_file",
            "File with the token that 'lattice' commands send when they use this configuration. LATTICE_TOKEN and "
                + "--token-file take precedence. Empty: none."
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
                "PEM file with the certificate of this node. Enables mutual TLS on the ports for nodes and clients. A node's "
                    + "certificate needs the extended key usages serverAuth and clientAuth. A client's certificate must have only "
                    + "clientAuth. Empty: no TLS."
            )
            .In("Security.Tls.CertificateFile"),
        Optional("security", "tls_key", "PEM file with the private key of tls_certificate.").In("Security.Tls.KeyFile"),
        Optional(
                "security",
                "tls_ca",
                "PEM file with the certificate authority, root or intermediate, that signs the certificates of nodes and clients. "
                    + "Use this authority for this cluster only."
            )
            .In("Security.Tls.AuthorityFile"),
        Choice(
                "security",
                "client_certificates",
                [("required", false), ("optional", true)],
                "With TLS: whether clients of the gateway and the etcd endpoint need a certificate. With \"optional\", a client "
                    + "can connect without a certificate and authenticate with a token alone. Nodes always need a certificate."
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
                "Let the node start without tokens_file or TLS although the cluster has required them so far. Set it to switch "
                    + "that protection off. The cluster stops requiring tokens or TLS when no node has them configured any more."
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
        Flag(
                "metrics",
                "show_tokens",
                true,
                "Show each token's name, the size of its records and its number of requests in /metrics. Anyone who reaches "
                    + "/metrics can read them, because that path needs no token."
            )
            .In("ShowsTokens"),
        new(
            "metrics",
            "health_address",
            SettingKind.Address,
            (_, _) => "",
            "Address of a second listener that serves only /health, always without TLS. It answers health probes even while "
                + "all connections of [metrics] address are in use. Empty: none."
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
                    + "grains. For developers whose own grains run in the same silo as the node."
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
