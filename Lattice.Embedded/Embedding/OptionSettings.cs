using System.Globalization;
using System.Reflection;
using Lattice.Silo.Configuration;
using Lattice.Silo.Hosting;
using Orleans.Configuration;

namespace Lattice.Silo.Embedding;

/// <summary>Converts options to the settings of a node. Defaults and validation are those of the configuration file.</summary>
internal static class OptionSettings
{
    // Options have no lines. A setting counts as given if its line is not 0.
    private const int Line = 1;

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
            errors.Add("DataDirectory: missing. Set a directory for the data of this node alone, such as /var/lib/shop/lattice.");
        }

        SettingsResult read = SettingsReader.Read(
            ToDocument(options, node, data),
            OptionNames.Source,
            node,
            LatticePaths.FromEnvironment(),
            membership => ServerFeatures.OfApplication.FindMistake(membership)
        );
        errors.AddRange(read.Errors.Select(e => OptionNames.Translate($"{e.Key}: {e.Message}")));
        return errors.Count == 0 && read.Settings is { } settings
            ? settings
            : throw new OrleansConfigurationException(
                $"The options of {OptionNames.Source} are invalid.{Environment.NewLine}{string.Join(Environment.NewLine, errors)}"
            );
    }

    private static TomlDocument ToDocument(LatticeOptions options, int node, string? data)
    {
        List<TomlValue> values =
        [
            .. from setting in SettingsSchema.All
            let given = setting.Name == "storage.data_dir" ? null : SettingBinding.Read(options, OptionNames.Of(setting))
            where given is not null
            select Value(setting.Section, setting.Key, given),
        ];
        if (!values.Exists(v => v.Section == "membership"))
        {
            // The file's default depends on whether this host has a database of version 0.1.
            values.Add(Value("membership", "provider", "lattice"));
        }

        values.Add(Value("storage", "data_dir", string.IsNullOrWhiteSpace(data) ? "missing" : data));

        // An embedded node has no status page, so its default address may be in use.
        values.Add(Value("metrics", "address", "localhost:1"));
        return new TomlDocument(values, [.. PeersOf(options, node).Select(Element)], Sections: [], Mistakes: []);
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

    private static TomlElement Element(LatticePeer peer)
    {
        List<TomlValue> values = [Value(SettingsSchema.Peers, "id", peer.Id), Value(SettingsSchema.Peers, "address", peer.Address)];
        if (peer.Gateway is { } gateway)
        {
            values.Add(Value(SettingsSchema.Peers, "gateway", gateway));
        }

        return new TomlElement(SettingsSchema.Peers, values, Line);
    }

    private static TomlValue Value(string section, string key, object value) =>
        new(section, key, value is int number ? (long)number : value, SettingDefinition.Quote(value), Line);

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
