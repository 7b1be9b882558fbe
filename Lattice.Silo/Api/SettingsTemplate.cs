using System.Globalization;
using System.Text;
using Lattice.Node.Settings;

namespace Lattice.Silo.Configuration;

/// <summary>Generates configuration files that contain every key with its description and default.</summary>
public static class SettingsTemplate
{
    private const int FirstPort = 5001;
    private const int DefaultNodes = 3;

    /// <summary>
    /// Returns the peers for a file that is generated without a list of peers: nodes 1 to 3 on loopback, and the node itself.
    /// </summary>
    public static IReadOnlyList<PeerSettings> DefaultPeers(int node) =>
        WithNode(
            node,
            [
                .. Enumerable
                    .Range(1, DefaultNodes)
                    .Select(id =>
                        PeerSettings.WithDefaultGateway(id, string.Create(CultureInfo.InvariantCulture, $"127.0.0.1:{FirstPort + id - 1}"))
                    ),
            ]
        );

    /// <summary>Adds the node to the peers if it is missing, on the host of the last peer and with the next free port.</summary>
    public static IReadOnlyList<PeerSettings> WithNode(int node, IReadOnlyList<PeerSettings> peers)
    {
        if (peers.Any(p => p.Id == node) || peers.Count == 0)
        {
            return peers;
        }

        (string host, _) = HostPort.Parse(peers[^1].Address);
        int port = peers.Max(p => HostPort.Parse(p.Address).Port) + 1;
        return [.. peers.Append(PeerSettings.WithDefaultGateway(node, HostPort.Format(host, port))).OrderBy(p => p.Id)];
    }

    /// <summary>Generates the text of a file.</summary>
    /// <param name="node">Node id.</param>
    /// <param name="peers">All nodes of the cluster.</param>
    /// <param name="membership">Membership settings; null: the defaults.</param>
    /// <param name="paths">Default locations of files.</param>
    /// <param name="values">Settings that differ from the default, by full name (<c>metrics.address</c>).</param>
    public static string Generate(
        int node,
        IReadOnlyList<PeerSettings> peers,
        MembershipSettings? membership,
        LatticePaths paths,
        IReadOnlyDictionary<string, object>? values = null
    )
    {
        var text = new StringBuilder();
        text.AppendLine(
            CultureInfo.InvariantCulture,
            $"# Configuration of node {node}. Keys that are commented out have the default that is shown."
        );
        foreach (IGrouping<string, SettingDefinition> section in SettingsSchema.All.GroupBy(d => d.Section))
        {
            text.AppendLine().AppendLine(CultureInfo.InvariantCulture, $"[{section.Key}]");
            foreach (SettingDefinition definition in section)
            {
                Append(text, definition, node, membership, paths, values);
            }

            if (section.Key == "cluster")
            {
                AppendPeers(text, peers);
            }
        }

        return text.ToString();
    }

    internal static string NameOf(MembershipProvider provider) => provider.ToString().ToLowerInvariant();

    private static void Append(
        StringBuilder text,
        SettingDefinition definition,
        int node,
        MembershipSettings? membership,
        LatticePaths paths,
        IReadOnlyDictionary<string, object>? values
    )
    {
        text.Append("# ").Append(definition.Meaning);
        if (definition.Kind == SettingKind.Integer)
        {
            text.Append(CultureInfo.InvariantCulture, $" ({definition.Min} to {definition.Max})");
        }
        else if (definition.Values.Count > 0)
        {
            text.Append(CultureInfo.InvariantCulture, $" ({string.Join(" or ", definition.Values.Select(SettingDefinition.Quote))})");
        }

        text.AppendLine();
        object? given = definition.Name switch
        {
            "membership.provider" when membership is not null => NameOf(membership.Provider),
            "membership.connection" when membership is { Connection.Length: > 0 } => membership.Connection,
            _ => values?.GetValueOrDefault(definition.Name),
        };
        bool isDefault = given is null;
        text.AppendLine(
            CultureInfo.InvariantCulture,
            $"{(isDefault ? "# " : "")}{definition.Key} = {SettingDefinition.Quote(given ?? definition.Default(node, paths))}"
        );
    }

    private static void AppendPeers(StringBuilder text, IReadOnlyList<PeerSettings> peers)
    {
        text.AppendLine()
            .AppendLine(
                "# All nodes of the cluster, including this one. Clients connect to 'gateway'; its default port is the port of "
                    + "the address plus 25000."
            );
        foreach (PeerSettings peer in peers)
        {
            text.AppendLine("[[cluster.peers]]")
                .AppendLine(CultureInfo.InvariantCulture, $"id = {peer.Id}")
                .AppendLine(CultureInfo.InvariantCulture, $"address = {SettingDefinition.Quote(peer.Address)}")
                .AppendLine(CultureInfo.InvariantCulture, $"gateway = {SettingDefinition.Quote(peer.Gateway)}");
        }
    }
}
