using System.Globalization;
using System.Reflection;
using Lattice.Embedded.Configuration;
using Lattice.Embedded.Hosting;
using Lattice.Node.Settings;
using Lattice.Silo;
using Lattice.Silo.Configuration;
using Lattice.Silo.Embedding;
using Orleans.Configuration;

namespace Lattice.Embedded.Embedding;

/// <summary>Converts options to the settings of a node. Defaults and validation are those of the configuration file.</summary>
internal static class OptionSettings
{
    /// <summary>Converts the options of a silo that is no node. The settings are those of one of the nodes.</summary>
    /// <exception cref="OrleansConfigurationException">An option is missing or invalid. The message lists all errors.</exception>
    public static NodeSettings ReadWithoutNode(LatticeOptions options)
    {
        if (options.Peers.Count == 0)
        {
            throw new OrleansConfigurationException("Peers of JoinLattice is missing. Add the nodes of the cluster, at least one.");
        }

        (options.Node, options.DataDirectory) = (options.Peers[0].Id, "none");
        return Read(options);
    }

    /// <summary>Converts the options.</summary>
    /// <exception cref="OrleansConfigurationException">An option is missing or invalid. The message lists all errors.</exception>
    public static NodeSettings Read(LatticeOptions options)
    {
        var errors = new List<string>();
        int node = options.Node ?? (options.Peers.Count > 0 ? options.Peers[0].Id : 1);
        if (options.Node is null && options.Peers.Count > 1)
        {
            errors.Add("Node: missing. Set the id that this silo has in Peers.");
        }
        else if (options.Peers.Count > 0 && options.Peers.All(p => p.Id != node))
        {
            errors.Add(
                $"Node: {node} is not in Peers ({string.Join(", ", options.Peers.Select(p => p.Id))}). Set the id that this silo has "
                    + "there, or add it on all nodes."
            );

            // The other options are checked as those of another node.
            node = options.Peers[0].Id;
        }

        string? data = options.DataDirectory ?? (options.Peers.Count == 0 ? DevelopmentDirectory(node) : null);
        if (string.IsNullOrWhiteSpace(data))
        {
            data = null;
            errors.Add("DataDirectory: missing. Set a directory for the data of this node alone, such as /var/lib/shop/lattice.");
        }

        SettingsResult read = SettingsReader.Read(Collect(options, node, data), node, LatticePaths.FromEnvironment(), membership =>
            ServerFeatures.OfApplication.FindMistake(membership)
        );
        errors.AddRange(read.Errors.Select(e => $"{e.Key}: {e.Message}"));
        return errors.Count == 0 && read.Settings is { } settings
            ? settings
            : throw new OrleansConfigurationException(
                $"The options of AddLattice are invalid.{Environment.NewLine}{string.Join(Environment.NewLine, errors)}"
            );
    }

    private static GivenSettings Collect(LatticeOptions options, int node, string? data)
    {
        var given = new GivenSettings(SettingNames.OptionsSource, SettingNames.OfOptions);

        // A file's default depends on whether this host has a database of version 0.1.
        if (options.Membership is { Provider: null, Connection: null })
        {
            given.Add(SettingsSchema.Find("membership", "provider")!, GivenValue.Of("lattice"));
        }

        foreach (SettingDefinition setting in SettingsSchema.All)
        {
            object? option =
                setting.Name == "storage.data_dir" ? data : SettingBinding.Read(options, SettingNames.OfOptions.Full(setting.Name));
            if (option is not null)
            {
                given.Add(setting, GivenValue.Of(option));
            }
        }

        foreach (LatticePeer peer in PeersOf(options, node))
        {
            given.AddPeer(
                GivenValue.Of(peer.Id),
                GivenValue.Of(peer.Address),
                peer.Gateway is null ? null : GivenValue.Of(peer.Gateway),
                line: 0
            );
        }

        return given;
    }

    private static LatticePeers PeersOf(LatticeOptions options, int node)
    {
        if (options.Peers.Count > 0)
        {
            return options.Peers;
        }

        LatticePeers alone = [];
        alone.Add(node, $"127.0.0.1:{EndpointOptions.DEFAULT_SILO_PORT}", $"127.0.0.1:{EndpointOptions.DEFAULT_GATEWAY_PORT}");
        return alone;
    }

    /// <summary>Returns a directory of the user for this application; null if the user has none.</summary>
    private static string? DevelopmentDirectory(int node) =>
        Environment.GetFolderPath(Environment.SpecialFolder.LocalApplicationData, Environment.SpecialFolderOption.DoNotVerify)
            is { Length: > 0 } own
            ? Path.Combine(
                own,
                "lattice",
                Assembly.GetEntryAssembly()?.GetName().Name ?? "application",
                string.Create(CultureInfo.InvariantCulture, $"node-{node}")
            )
            : null;
}
