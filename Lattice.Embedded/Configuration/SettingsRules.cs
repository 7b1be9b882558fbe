using System.Net;
using System.Net.NetworkInformation;
using System.Net.Sockets;
using System.Text.RegularExpressions;
using Lattice.Core.Catalog;
using Lattice.Node.Settings;
using Lattice.Silo.Configuration;

namespace Lattice.Embedded.Configuration;

/// <summary>Validates combinations of settings.</summary>
internal static partial class SettingsRules
{
    private const int HeartbeatsPerElectionTimeout = 4;

    private static void CheckPlacement(NodeSettings settings, Action<string, string> error)
    {
        if (settings.Cluster.Replicas != 0 && !SystemCatalog.IsValidReplicas(settings.Cluster.Replicas))
        {
            error("cluster.replicas", $"{settings.Cluster.Replicas} is not allowed; use 3, 5 or 7, or 0 for all nodes.");
        }

        if (settings.Cluster.Replicas == 0 && settings.Cluster.Shards * settings.Cluster.Peers.Count > SystemCatalog.MaxFounders)
        {
            error(
                "cluster.shards",
                $"{settings.Cluster.Shards} groups on each of {settings.Cluster.Peers.Count} nodes are more than "
                    + $"{SystemCatalog.MaxFounders} replicas; use fewer groups, "
                    + $"or set {SettingNames.Of(settings).Full("cluster.replicas")}."
            );
        }

        if (settings.Zone.Length > 0 && !ClusterName().IsMatch(settings.Zone))
        {
            error("node.zone", $"\"{settings.Zone}\" is not a valid name; allowed are 1 to 64 letters, digits, '-', '_' and '.'.");
        }
    }

    public static void Check(NodeSettings settings, GivenSettings values, LatticePaths paths, ConnectionCheck checkConnection)
    {
        var names = SettingNames.Of(settings);
        void Error(string name, string message) => values.Reject(name, message);

        if (settings.Cluster.Peers.Count > 0 && settings.Cluster.Peers.All(p => p.Id != settings.Node))
        {
            Error(
                SettingsSchema.Peers,
                $"node {settings.Node} itself is not among the peers "
                    + $"({string.Join(", ", settings.Cluster.Peers.Select(p => p.Id))}). Add a [[cluster.peers]] with id "
                    + $"= {settings.Node} and its address, here and in the files of the other nodes."
            );
        }

        if (settings.Verification is { RebuildsOnDivergence: true, Enabled: false })
        {
            Error(
                "verification.on_divergence",
                $"\"rebuild\" needs {names.Key("verification.enabled")} = true, because only verified nodes can be known to agree."
            );
        }

        if (!ClusterName().IsMatch(settings.Cluster.Name))
        {
            Error(
                "cluster.name",
                $"\"{settings.Cluster.Name}\" is not a valid name; allowed are 1 to 64 letters, digits, '-', '_' and '.'."
            );
        }

        CheckPlacement(settings, Error);
        foreach (
            PeerSettings peer in settings.Cluster.Peers.Where(p =>
                IPAddress.TryParse(HostPort.Parse(p.Address).Host, out IPAddress? ip) && IsUnspecified(ip)
            )
        )
        {
            Error(
                SettingsSchema.Peers,
                $"the address of node {peer.Id}, {peer.Address}, is only an address to listen on; other nodes cannot connect "
                    + "to it. Use an address of its host."
            );
        }

        // An embedded node has no status page.
        string[] metrics = names.AreOptions ? [] : [settings.MetricsAddress];
        if (
            settings.Cluster.Peers.FirstOrDefault(p => metrics.Intersect([p.Address, p.Gateway], ServerSettings.AddressComparer).Any()) is
            { } taken
        )
        {
            Error("metrics.address", $"{settings.MetricsAddress} is used by node {taken.Id} already; every address must be unique.");
        }

        IEnumerable<string> others = settings.Cluster.Peers.SelectMany(p => new[] { p.Address, p.Gateway }).Concat(metrics);
        if (settings.HealthAddress.Length > 0 && others.Contains(settings.HealthAddress, ServerSettings.AddressComparer))
        {
            Error("metrics.health_address", $"{settings.HealthAddress} is already in use; every address must be unique.");
        }

        settings.Archive.Check(names, Error);
        settings.Standby.Check(settings.Archive, Error);
        settings.Etcd.Check(settings.Limits, others.Append(settings.HealthAddress), names, Error);
        settings.Http.Check([.. others, settings.HealthAddress, settings.Etcd.Address], Error);
        ProxyList.Check(settings.Proxies, Error);
        if (settings.Consensus.ElectionTimeout < HeartbeatsPerElectionTimeout * settings.Consensus.Heartbeat)
        {
            Error(
                "consensus.election_timeout_ms",
                $"{settings.Consensus.ElectionTimeout.TotalMilliseconds:0} is less than four times {names.Key("consensus.heartbeat_ms")} "
                    + $"({settings.Consensus.Heartbeat.TotalMilliseconds:0}): one or two lost messages would start an election."
            );
        }

        if (settings.Membership.Provider == MembershipProvider.PostgreSql && !values.Contains("membership.connection"))
        {
            Error(
                "membership.connection",
                "missing; provider \"postgresql\" needs one, for example \"Host=db;Database=lattice;Username=lattice;Password=...\"."
            );
        }
        else if (settings.Membership.Provider != MembershipProvider.Lattice && checkConnection(settings.Membership) is { } mistake)
        {
            Error("membership.connection", mistake);
        }

        SecurityRules.Check(settings.Security, names, key => (string)values.Get("security", key, settings.Node, paths), Error);
        if (
            values.Get("telemetry", "otlp_endpoint", settings.Node, paths) is string { Length: > 0 } collector
            && settings.Telemetry.Endpoint is not { Scheme: "http" or "https", UserInfo: "" }
        )
        {
            Error(
                "telemetry.otlp_endpoint",
                $"\"{collector}\" is not an address of the form http://HOST:PORT or https://HOST:PORT, without user and password."
            );
        }

        AiRules.Check(settings.Ai, (string)values.Get("ai", "endpoint", settings.Node, paths), Error);
        bool isOnOneHost =
            settings.Cluster.Peers.Select(p => HostPort.Parse(p.Address).Host).Distinct(StringComparer.OrdinalIgnoreCase).Count() <= 1;
        if (isOnOneHost || settings.Cluster.Peers.FirstOrDefault(p => !IsLocal(p.Address)) is not { } remote)
        {
            return;
        }

        if (settings.Membership.Provider == MembershipProvider.Sqlite)
        {
            Error(
                "membership.provider",
                $"\"sqlite\" is a file that only the nodes of one host can share, and node {remote.Id} ({remote.Address}) is "
                    + $"not on this host. Use {names.Key("membership.provider")} = \"lattice\", which needs no database."
            );
        }

        if (
            settings.Cluster.Peers.FirstOrDefault(p =>
                IPAddress.TryParse(HostPort.Parse(p.Address).Host, out IPAddress? ip) && IPAddress.IsLoopback(ip)
            ) is
            { } hidden
        )
        {
            Error(
                SettingsSchema.Peers,
                $"node {hidden.Id} has the loopback address {hidden.Address}, which node {remote.Id} ({remote.Address}) cannot "
                    + "reach. Use an address of the host that the other nodes can reach."
            );
        }

        if (LoopbackNameCheck.ProblemOf(settings, remote) is { } problem)
        {
            Error(SettingsSchema.Peers, problem);
        }
    }

    [GeneratedRegex("^[A-Za-z0-9._-]{1,64}$", RegexOptions.None, 1000)]
    private static partial Regex ClusterName();

    private static bool IsLocal(string address)
    {
        string host = HostPort.Parse(address).Host;
        if (!IPAddress.TryParse(host, out IPAddress? ip))
        {
            try
            {
                return Dns.GetHostAddresses(host).Any(IsLocal);
            }
            catch (SocketException)
            {
                // An unknown name is not a name of this host.
                return false;
            }
        }

        return IsLocal(ip);
    }

    internal static bool IsLocal(IPAddress ip) =>
        IPAddress.IsLoopback(ip)
        || IsUnspecified(ip)
        || NetworkInterface.GetAllNetworkInterfaces().Any(i => i.GetIPProperties().UnicastAddresses.Any(a => a.Address.Equals(ip)));

    /// <summary>Whether the address is unspecified (0.0.0.0 or ::), which means to listen on all interfaces.</summary>
    public static bool IsUnspecified(IPAddress ip) => ip.Equals(IPAddress.Any) || ip.Equals(IPAddress.IPv6Any);
}
