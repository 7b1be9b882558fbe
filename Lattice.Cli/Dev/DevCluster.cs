using System.Globalization;
using Lattice.Cli.Cluster;
using Lattice.Silo.Configuration;

namespace Lattice.Cli.Dev;

/// <summary>A local cluster of child processes, with configuration, data and logs in one folder.</summary>
internal sealed class DevCluster : IAsyncDisposable
{
    private static readonly TimeSpan StopTimeout = TimeSpan.FromSeconds(8);

    private readonly bool _temporary;

    private DevCluster(string root, bool temporary, ClusterLocation location, IReadOnlyList<DevNode> nodes)
    {
        Root = root;
        _temporary = temporary;
        Location = location;
        Nodes = nodes;
    }

    /// <summary>Folder of configuration, data and logs.</summary>
    public string Root { get; }

    /// <summary>Addresses of the cluster.</summary>
    public ClusterLocation Location { get; }

    public IReadOnlyList<DevNode> Nodes { get; }

    /// <summary>URL of the first node's HTTP API; null if its configuration has none.</summary>
    public string? HttpUrl =>
        SettingsFile.Load(Nodes[0].ConfigurationFile, Nodes[0].Id, new LatticePaths(Root)).Settings is { Http.Address: not "" } settings
            ? $"{(settings.Security.Tls is null ? "http" : "https")}://{settings.Http.Address}"
            : null;

    /// <summary>
    /// Prepares a cluster in a folder, or in a temporary folder that is deleted afterwards. Existing configuration files are
    /// reused.
    /// </summary>
    /// <param name="root">The folder; null for a temporary one.</param>
    /// <param name="nodes">Number of nodes; null for those with a configuration file, else three.</param>
    /// <param name="usualPorts">Whether to use the default ports if they are free.</param>
    /// <param name="settings">Gets the folder of a new cluster, and returns further settings of its nodes.</param>
    /// <param name="tokenFile">Value of <c>--token-file</c>, for a cluster that requires tokens.</param>
    public static DevCluster Create(
        string? root,
        int? nodes,
        bool usualPorts,
        Func<string, Dictionary<string, object>>? settings = null,
        string? tokenFile = null
    )
    {
        string folder = root is null ? Directory.CreateTempSubdirectory("lattice-dev-").FullName : Path.GetFullPath(root);
        var paths = new LatticePaths(folder);
        List<int> present = Present(paths);
        if (present.Count == 0)
        {
            present = Generate(paths, PortPlan.For(nodes ?? 3, usualPorts), settings?.Invoke(folder) ?? []);
        }
        else if (nodes is { } wanted && wanted != present.Count)
        {
            throw new CommandFailedException(
                ExitCodes.Usage,
                $"The cluster in '{folder}' has {present.Count} nodes, not {wanted}. Nothing was started. "
                    + "Omit --nodes to run them, or choose another folder with --root."
            );
        }

        ClusterLocation location = new ClusterLocator(paths, configVariable: null, DevRegistry.OfUser(), tokenFile).Locate(
            paths.ConfigurationOf(present[0])
        );
        return new DevCluster(
            folder,
            root is null,
            location,
            [
                .. present.Select(id => new DevNode(
                    id,
                    paths.ConfigurationOf(id),
                    folder,
                    Path.Combine(paths.LogDirectory, string.Create(CultureInfo.InvariantCulture, $"node{id}.log"))
                )),
            ]
        );
    }

    public void StartAll()
    {
        foreach (DevNode node in Nodes)
        {
            node.Start();
        }
    }

    /// <summary>Stops all nodes gracefully. Kills those that do not stop in time.</summary>
    public async Task StopAllAsync()
    {
        foreach (DevNode node in Nodes)
        {
            node.RequestStop();
        }

        await Task.WhenAll(Nodes.Select(n => n.WaitOrKillAsync(StopTimeout)));
    }

    /// <summary>Stops running nodes, and deletes a temporary folder.</summary>
    public async ValueTask DisposeAsync()
    {
        await StopAllAsync();
        foreach (DevNode node in Nodes)
        {
            node.Dispose();
        }

        if (_temporary)
        {
            Directory.Delete(Root, recursive: true);
        }
    }

    private static List<int> Present(LatticePaths paths) =>
        !Directory.Exists(paths.ConfigurationDirectory)
            ? []
            :
            [
                .. Directory
                    .GetFiles(paths.ConfigurationDirectory, "node*.toml")
                    .Select(f =>
                        int.TryParse(Path.GetFileNameWithoutExtension(f).AsSpan("node".Length), CultureInfo.InvariantCulture, out int id)
                            ? id
                            : 0
                    )
                    .Where(id => id > 0)
                    .Order(),
            ];

    private static List<int> Generate(LatticePaths paths, PortPlan plan, Dictionary<string, object> further)
    {
        Directory.CreateDirectory(paths.ConfigurationDirectory);
        foreach (PeerSettings peer in plan.Peers)
        {
            var values = new Dictionary<string, object>(further, StringComparer.Ordinal)
            {
                ["metrics.address"] = plan.Metrics[peer.Id],
                ["http.address"] = plan.Http[peer.Id],
                ["metrics.show_data"] = true,
                ["cluster.name"] = "dev",
            };
            File.WriteAllText(
                paths.ConfigurationOf(peer.Id),
                SettingsTemplate.Generate(peer.Id, plan.Peers, membership: null, paths, values)
            );
        }

        return [.. plan.Peers.Select(p => p.Id)];
    }
}
