namespace Lattice.Node.Settings;

/// <summary>All keys of the configuration file, in its order. Each is defined beside the property that gets its value.</summary>
public static class SettingsSchema
{
    public const string Peers = "cluster.peers";
    public const int MaxNode = 999;
    public static readonly string[] PeerKeys = ["id", "address", "gateway"];

    public static IReadOnlyList<SettingDefinition> All { get; } =
    [
        .. ClusterSettings.Schema,
        .. NodeSettings.NodeSchema,
        .. MembershipSettings.Schema,
        .. PerformanceSettings.Schema,
        .. ConsensusSettings.Schema,
        .. StorageSettings.Schema,
        .. VerificationSettings.Schema,
        .. LimitSettings.Schema,
        .. NodeSettings.NetworkSchema,
        .. AiSettings.Schema,
        .. SecuritySettings.Schema,
        .. ArchiveSettings.Schema,
        .. StandbySettings.Schema,
        .. EtcdSettings.Schema,
        .. HttpSettings.Schema,
        .. NodeSettings.MetricsSchema,
        .. TelemetrySettings.Schema,
    ];

    public static SettingDefinition? Find(string section, string key) => All.FirstOrDefault(d => d.Section == section && d.Key == key);

    /// <summary>Returns the settings of a file that has only the peers and the data directory.</summary>
    public static NodeSettings Defaults(int node, IReadOnlyList<PeerSettings> peers, string dataDirectory)
    {
        LatticePaths paths = LatticePaths.FromEnvironment();
        NodeSettings bound = SettingBinding.Bind(setting => setting.Default(node, paths));
        return bound with
        {
            Node = node,
            File = "",
            Cluster = bound.Cluster with { Peers = peers, GivenSplitBytes = null },
            Storage = bound.Storage with { DataDirectory = dataDirectory },
            Security = bound.Security with { Tls = null },
            Bootstrap = new Dictionary<string, long>(StringComparer.Ordinal),
        };
    }
}
