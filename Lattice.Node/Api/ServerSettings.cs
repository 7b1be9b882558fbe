using Lattice.Node.Settings;

namespace Lattice.Silo.Configuration;

/// <summary>
/// What the projects of the server use of the settings, beyond their public members. Applications use those records too, so each of their
/// public members is a promise.
/// </summary>
public static class ServerSettings
{
    /// <inheritdoc cref="ClusterSettings.SplitKey"/>
    public const string SplitKey = ClusterSettings.SplitKey;

    /// <inheritdoc cref="LimitSettings.LargestKey"/>
    public const int LargestKey = LimitSettings.LargestKey;

    /// <inheritdoc cref="LimitSettings.LargestValue"/>
    public const int LargestValue = LimitSettings.LargestValue;

    /// <inheritdoc cref="HostPort.Comparer"/>
    public static EqualityComparer<string> AddressComparer => HostPort.Comparer;

    extension(NodeSettings settings)
    {
        public ArchiveSettings Archive => settings.Archive;

        public StandbySettings Standby => settings.Standby;

        public EtcdSettings Etcd => settings.Etcd;

        public HttpSettings Http => settings.Http;

        public string Proxies => settings.Proxies;

        public bool ShowsData => settings.ShowsData;

        public bool HasGatewayOnAllAddresses => settings.HasGatewayOnAllAddresses;

        public IReadOnlyDictionary<string, long> Bootstrap => settings.Bootstrap;

        public long? GivenSplitBytes => settings.Cluster.GivenSplitBytes;

        /// <summary>Notes which of the settings that the cluster stores the configuration names itself.</summary>
        public NodeSettings WithGiven(IReadOnlyDictionary<string, long> bootstrap, long? splitBytes) =>
            settings with
            {
                Bootstrap = bootstrap,
                Cluster = settings.Cluster with { GivenSplitBytes = splitBytes },
            };
    }
}
