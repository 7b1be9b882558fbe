using System.Globalization;
using System.Reflection;
using Lattice.Core.Divergences;

namespace Lattice.Node.Hosting;

/// <summary>This node: its settings, and what only its process knows. Immutable.</summary>
/// <param name="StartedAt">Start time of the process.</param>
public sealed record NodeInfo(NodeSettings Settings, DateTimeOffset StartedAt)
{
    private const string SiloPrefix = "node-";

    public int Node => Settings.Node;

    public string ClusterName => Settings.Cluster.Name;

    public string DataDirectory => Settings.Storage.DataDirectory;

    /// <summary>Silo address (host:port) of each configured node, by node id.</summary>
    public IReadOnlyDictionary<int, string> Addresses { get; } = Settings.Cluster.Peers.ToDictionary(peer => peer.Id, peer => peer.Address);

    /// <summary>Client address, host:port.</summary>
    public string Gateway { get; } = Settings.Self.Gateway;

    /// <summary>The settings of <c>[security]</c> that are on, named as in <see cref="Protection"/>.</summary>
    public IReadOnlyList<string> Protections { get; } = Protection.Of(Settings.Security);

    public string Version { get; init; } =
        typeof(NodeInfo).Assembly.GetCustomAttribute<AssemblyInformationalVersionAttribute>()!.InformationalVersion;

    /// <summary>Address of the node's web page, host:port; empty if it has none.</summary>
    public string PageAddress { get; init; } = "";

    /// <summary>Null: the node's configuration names no archive.</summary>
    public ArchivePolicy? Archive { get; init; } = ArchivePolicy.Of(Settings.Archive);

    /// <summary>Null: the node is never a standby.</summary>
    public StandbyPolicy? Standby { get; init; } = StandbyPolicy.Of(Settings.Standby);

    /// <summary>Describes the hardware, for divergence reports.</summary>
    public Func<ReportedMachine> ReadMachine { get; init; } = static () => MachineFacts.Read();

    /// <summary>Returns the silo name of a node, which links Orleans' membership to the configuration.</summary>
    public static string SiloName(int node) => $"{SiloPrefix}{node}";

    /// <summary>Returns whether a silo name is that of a node.</summary>
    public static bool IsNode(string siloName) => TryParse(siloName, out _);

    /// <summary>Parses the node id from a silo name.</summary>
    public static bool TryParse(string siloName, out int node)
    {
        node = 0;
        return siloName.StartsWith(SiloPrefix, StringComparison.Ordinal)
            && int.TryParse(siloName.AsSpan(SiloPrefix.Length), NumberStyles.None, CultureInfo.InvariantCulture, out node);
    }
}
