using Lattice.Core.Balancing;
using Microsoft.Extensions.Logging;

namespace Lattice.Silo.Configuration;

/// <summary>Settings of a node, from its configuration file and the defaults. Immutable.</summary>
public sealed record NodeSettings
{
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

    /// <summary><c>[ai]</c></summary>
    public required AiSettings Ai { get; init; }

    /// <summary><c>[security]</c></summary>
    public required SecuritySettings Security { get; init; }

    /// <summary><c>[archive]</c></summary>
    internal ArchiveSettings Archive { get; init; } = ArchiveSettings.Off;

    /// <summary><c>[etcd]</c></summary>
    internal EtcdSettings Etcd { get; init; } = EtcdSettings.Off;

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

    /// <summary>The file's settings for the bootstrap of a cluster, by key. See <see cref="BootstrapSettings"/>.</summary>
    internal IReadOnlyDictionary<string, long> Bootstrap { get; init; } = new Dictionary<string, long>(StringComparer.Ordinal);

    /// <summary><c>[telemetry] log_level</c>: minimum level of Lattice's own log events.</summary>
    public LogLevel LogLevel { get; init; } = LogLevel.Information;

    /// <summary>This node's entry in the list of peers.</summary>
    public PeerSettings Self => Cluster.Peers.Single(p => p.Id == Node);
}

/// <summary><c>[cluster]</c></summary>
/// <param name="Name">Name of the cluster, the same on all nodes.</param>
/// <param name="Shards">Number of data groups of a new cluster.</param>
/// <param name="Peers">All nodes, including this one, ordered by id.</param>
public sealed record ClusterSettings(string Name, int Shards, IReadOnlyList<PeerSettings> Peers)
{
    /// <summary>
    /// How long all nodes must run a newer version before the upgrade is finalized, which makes a downgrade impossible. Zero:
    /// only an operator finalizes it.
    /// </summary>
    public TimeSpan FinalizeUpgradeAfter { get; init; } = TimeSpan.FromDays(1);

    /// <summary>Nodes that store each data group of a new cluster; 0: all.</summary>
    public int Replicas { get; init; }

    /// <summary>How long a node is down before its groups are copied to other nodes. Zero: they never are.</summary>
    public TimeSpan ReplaceAfter { get; init; } = TimeSpan.FromMinutes(10);

    /// <summary>
    /// Size on disk above which a data group is split. 0: groups are neither split nor merged automatically. Unless it is set, groups are
    /// split only in a cluster with more nodes than <see cref="Replicas"/>, at 4 GiB.
    /// </summary>
    public long SplitBytes
    {
        get => GivenSplitBytes ?? SplitPlanner.DefaultSplitBytes;
        init => GivenSplitBytes = value;
    }

    /// <summary>Rate at which a group that has all its replicas is copied to another node.</summary>
    public long MoveBytesPerSecond { get; init; } = 8 << 20;

    /// <summary>Null if <see cref="SplitBytes"/> has not been set.</summary>
    internal long? GivenSplitBytes { get; init; }
}

/// <summary>An entry of <c>[[cluster.peers]]</c>.</summary>
/// <param name="Id">Node id, 1 to 999.</param>
/// <param name="Address">host:port for other nodes.</param>
/// <param name="Gateway">host:port for clients.</param>
public sealed record PeerSettings(int Id, string Address, string Gateway)
{
    private const int GatewayDistance = 25_000;

    /// <summary>
    /// Creates a peer with the default gateway port: the address's port plus 25,000, or minus 25,000 if the sum exceeds the
    /// highest port.
    /// </summary>
    public static PeerSettings WithDefaultGateway(int id, string address)
    {
        (string host, int port) = HostPort.Parse(address);
        return new PeerSettings(
            id,
            address,
            HostPort.Format(host, port + GatewayDistance <= HostPort.MaxPort ? port + GatewayDistance : port - GatewayDistance)
        );
    }
}

/// <summary>Store of the Orleans membership table.</summary>
public enum MembershipProvider
{
    /// <summary>An SQLite file, for nodes on one host.</summary>
    Sqlite,

    /// <summary>A PostgreSQL database.</summary>
    PostgreSql,

    /// <summary>The system group of the cluster. Needs no database.</summary>
    Lattice,
}

/// <summary><c>[membership]</c></summary>
/// <param name="Provider">Store of the membership table.</param>
/// <param name="Connection">ADO.NET connection string of the membership database.</param>
public sealed record MembershipSettings(MembershipProvider Provider, string Connection);

/// <summary><c>[performance]</c></summary>
/// <param name="BatchSize">Maximum number of write requests in one log entry.</param>
/// <param name="BatchTimeout">Maximum time that a write waits to be batched with others.</param>
/// <param name="WorkerThreads">Number of threads that execute the Raft groups.</param>
/// <param name="CacheSize">Maximum number of records in the cache.</param>
public sealed record PerformanceSettings(int BatchSize, TimeSpan BatchTimeout, int WorkerThreads, int CacheSize)
{
    /// <summary>Memory that the node's caches and buffers are sized for; 0: by the machine or container.</summary>
    public long MemoryBytes { get; init; }
}

/// <summary><c>[consensus]</c></summary>
/// <param name="MaxEntriesPerAppend">Maximum number of entries in one AppendEntries message.</param>
/// <param name="Heartbeat">Interval of the leader's heartbeats.</param>
/// <param name="ElectionTimeout">Minimum election timeout.</param>
/// <param name="LeaseReads">Whether leaders serve reads under a lease instead of by ReadIndex.</param>
public sealed record ConsensusSettings(int MaxEntriesPerAppend, TimeSpan Heartbeat, TimeSpan ElectionTimeout, bool LeaseReads);

/// <summary><c>[storage]</c></summary>
/// <param name="DataDirectory">Data directory of the node.</param>
/// <param name="SyncOnWrite">Whether a write is acknowledged only after a majority has synced it to disk.</param>
/// <param name="MaxSegmentBytes">Size of a segment of the write-ahead log.</param>
/// <param name="SnapshotInterval">Number of log entries between two checkpoints of a group.</param>
/// <param name="KeepSnapshots">Number of snapshot files to keep.</param>
/// <param name="ReserveBytes">Minimum free disk space for accepting writes.</param>
public sealed record StorageSettings(
    string DataDirectory,
    bool SyncOnWrite,
    long MaxSegmentBytes,
    int SnapshotInterval,
    int KeepSnapshots,
    long ReserveBytes
)
{
    /// <summary>Time for which a group keeps the changes of watched keys.</summary>
    public TimeSpan KeepChanges { get; init; } = TimeSpan.FromMinutes(10);

    /// <summary>Size of a group's changes above which the oldest are deleted earlier.</summary>
    public long KeepChangesBytes { get; init; } = 64 << 20;
}

/// <summary><c>[verification]</c></summary>
/// <param name="Enabled">Whether the reference model executes every write again, and replicas compare their digests.</param>
/// <param name="CheckStateAtBoot">Whether the state is checked before the node serves requests.</param>
/// <param name="ScrubBytesPerSecond">Rate of the background scrub; 0: no scrub.</param>
/// <param name="AllowDrills">Whether operators may inject faults.</param>
/// <param name="RedactValues">Whether divergence reports omit values.</param>
/// <param name="KeepDivergenceBytes">Maximum size of the archived log, snapshots and state of a cleared divergence.</param>
public sealed record VerificationSettings(
    bool Enabled,
    bool CheckStateAtBoot,
    long ScrubBytesPerSecond,
    bool AllowDrills,
    bool RedactValues,
    long KeepDivergenceBytes
)
{
    /// <summary>Whether the node clears a divergence by itself.</summary>
    public bool RebuildsOnDivergence { get; init; }

    /// <summary>Whether the check at the start ends after two seconds, and leaves the rest to the scrub.</summary>
    public bool LimitsBootCheck { get; init; }

    /// <summary>The key <c>boot_check</c>.</summary>
    internal string BootCheck
    {
        get =>
            !CheckStateAtBoot ? "background"
            : LimitsBootCheck ? "limited"
            : "full";
        init => (CheckStateAtBoot, LimitsBootCheck) = (value != "background", value == "limited");
    }
}

/// <summary><c>[limits]</c></summary>
/// <param name="MaxKeyBytes">Maximum size of a key.</param>
/// <param name="MaxValueBytes">Maximum size of a value.</param>
/// <param name="MaxTransactionOperations">Maximum number of operations, and of conditions, in a transaction.</param>
/// <param name="MaxScanRecords">Maximum number of records in a page of a scan.</param>
/// <param name="MaxScanBytes">Maximum size of a page of a scan.</param>
public sealed record LimitSettings(int MaxKeyBytes, int MaxValueBytes, int MaxTransactionOperations, int MaxScanRecords, int MaxScanBytes);

/// <summary>Provider of the language model that analyses divergence reports.</summary>
public enum AiProvider
{
    /// <summary>No language model.</summary>
    None,

    /// <summary>OpenAI, or any endpoint with its chat API.</summary>
    OpenAi,

    /// <summary>Anthropic.</summary>
    Anthropic,

    /// <summary>Ollama.</summary>
    Ollama,
}

/// <summary><c>[ai]</c></summary>
/// <param name="Provider">Provider of the model.</param>
/// <param name="Endpoint">URL of the model's API; null: the provider's default.</param>
/// <param name="Model">Name of the model.</param>
/// <param name="ApiKeyVariable">Name of the environment variable with the API key; empty: no key is sent.</param>
/// <param name="Timeout">Timeout of a request to the model.</param>
public sealed record AiSettings(AiProvider Provider, Uri? Endpoint, string Model, string ApiKeyVariable, TimeSpan Timeout)
{
    /// <summary>Whether a model on this machine receives stored values.</summary>
    public bool SendValues { get; init; }
}

/// <summary><c>[telemetry]</c></summary>
/// <param name="Endpoint">OTLP endpoint for metrics, traces and logs; null: OTEL_EXPORTER_OTLP_ENDPOINT, if it is set.</param>
/// <param name="Protocol">Protocol of the endpoint, as a value of OTEL_EXPORTER_OTLP_PROTOCOL.</param>
/// <param name="TraceOneIn">Sampling: one request in this many starts a trace; 0: none.</param>
public sealed record TelemetrySettings(Uri? Endpoint, string Protocol, int TraceOneIn);
