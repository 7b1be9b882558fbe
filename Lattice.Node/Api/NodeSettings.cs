using System.Globalization;
using Lattice.Node.Settings;
using Microsoft.Extensions.Logging;
using static Lattice.Node.Settings.SettingDefinition;

namespace Lattice.Silo.Configuration;

/// <summary>Settings of a node, from its configuration file and the defaults. Immutable.</summary>
public sealed record NodeSettings
{
    private const int MetricsPortBase = 9000;

    /// <summary>Node id.</summary>
    public required int Node { get; init; }

    /// <summary>Path of the configuration file.</summary>
    public required string File { get; init; }

    /// <summary><c>[cluster]</c></summary>
    public required ClusterSettings Cluster { get; init; }

    /// <summary><c>[node] zone</c>; empty: none.</summary>
    public string Zone { get; init; } = "";

    /// <summary><c>[membership]</c></summary>
    public required MembershipSettings Membership { get; init; }

    /// <summary><c>[performance]</c></summary>
    public required PerformanceSettings Performance { get; init; }

    /// <summary><c>[consensus]</c></summary>
    public required ConsensusSettings Consensus { get; init; }

    /// <summary><c>[storage]</c></summary>
    public required StorageSettings Storage { get; init; }

    /// <summary><c>[verification]</c></summary>
    public required VerificationSettings Verification { get; init; }

    /// <summary><c>[limits]</c></summary>
    public required LimitSettings Limits { get; init; }

    /// <summary><c>[network] tcp_nodelay</c></summary>
    public required bool TcpNoDelay { get; init; }

    /// <summary><c>[network] max_connections</c></summary>
    public int MaxConnections { get; init; } = 10_000;

    /// <summary><c>[network] proxies</c></summary>
    internal string Proxies { get; init; } = "";

    /// <summary><c>[ai]</c></summary>
    public required AiSettings Ai { get; init; }

    /// <summary><c>[security]</c></summary>
    public required SecuritySettings Security { get; init; }

    /// <summary><c>[archive]</c></summary>
    internal ArchiveSettings Archive { get; init; } = ArchiveSettings.Off;

    /// <summary><c>[standby]</c></summary>
    internal StandbySettings Standby { get; init; } = StandbySettings.Off;

    /// <summary><c>[etcd]</c></summary>
    internal EtcdSettings Etcd { get; init; } = EtcdSettings.Off;

    /// <summary><c>[http]</c></summary>
    internal HttpSettings Http { get; init; } = HttpSettings.Off;

    /// <summary><c>[telemetry]</c></summary>
    public required TelemetrySettings Telemetry { get; init; }

    /// <summary><c>[metrics] address</c>: host:port of the status page, metrics and health checks.</summary>
    public required string MetricsAddress { get; init; }

    /// <summary><c>[metrics] health_address</c>: host:port of a separate listener for health checks; empty: none.</summary>
    public string HealthAddress { get; init; } = "";

    /// <summary><c>[metrics] show_data</c></summary>
    internal bool ShowsData { get; init; }

    /// <summary><c>[metrics] show_tokens</c></summary>
    internal bool ShowsTokens { get; init; } = true;

    /// <summary><c>[network] gateway_on_all_addresses</c></summary>
    internal bool HasGatewayOnAllAddresses { get; init; }

    /// <summary><c>[telemetry] orleans_dashboard</c></summary>
    public required bool OrleansDashboard { get; init; }

    /// <summary>The file's settings for the bootstrap of a cluster, by key.</summary>
    internal IReadOnlyDictionary<string, long> Bootstrap { get; init; } = new Dictionary<string, long>(StringComparer.Ordinal);

    /// <summary><c>[telemetry] log_level</c>: minimum level of Lattice's own log events.</summary>
    public LogLevel LogLevel { get; init; } = LogLevel.Information;

    /// <summary>This node's entry in the list of peers.</summary>
    public PeerSettings Self => Cluster.Peers.Single(p => p.Id == Node);

    internal static IEnumerable<SettingDefinition> NodeSchema =>
        [
            Optional(
                    "node",
                    "zone",
                    "Zone of this node, such as its rack or data center. The replicas of a group are spread over the zones."
                )
                .In("Zone"),
        ];

    internal static IEnumerable<SettingDefinition> NetworkSchema =>
        [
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
            Optional(
                    "network",
                    "proxies",
                    "IP addresses or networks of proxies, separated by commas, for example \"10.0.0.5, 10.0.1.0/24\". Each may use all "
                        + "connections of a port, instead of half of them."
                )
                .In("Proxies"),
            Flag(
                    "network",
                    "gateway_on_all_addresses",
                    false,
                    "true: the gateway, the port for clients, listens on all addresses of the host. That includes 127.0.0.1, which a "
                        + "forwarded port needs. false: it listens only on this node's gateway address in [[cluster.peers]]."
                )
                .In("HasGatewayOnAllAddresses"),
        ];

    internal static IEnumerable<SettingDefinition> MetricsSchema =>
        [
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
                    "Show each token's name, the size of its records and its number of requests in /metrics, and the figures "
                        + "of Orleans applications. Anyone who reaches /metrics can read them, because that path needs no token."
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
        ];
}
