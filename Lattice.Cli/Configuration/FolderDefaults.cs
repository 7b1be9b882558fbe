using Lattice.Node.Settings;
using Lattice.Silo.Configuration;

namespace Lattice.Cli.Configuration;

/// <summary>What a generated configuration file takes from its folder, so that all files of a folder describe one cluster.</summary>
internal static class FolderDefaults
{
    /// <summary>Returns the settings of the file itself, or else of the first valid file beside it; null if there is none.</summary>
    /// <param name="file">Full path of the file to generate.</param>
    /// <param name="isReplaced">Whether its present content is to be ignored.</param>
    /// <param name="paths">Default locations of files.</param>
    public static NodeSettings? FindModel(string file, bool isReplaced, LatticePaths paths)
    {
        string folder = Path.GetDirectoryName(file)!;
        string[] all = Directory.Exists(folder) ? Directory.GetFiles(folder, "node*.toml") : [];
        return all.Where(other => other != file || !isReplaced)
            .OrderByDescending(other => other == file)
            .ThenBy(other => other, StringComparer.Ordinal)
            .Select(other => SettingsFile.Load(other, node: null, paths).Settings)
            .FirstOrDefault(settings => settings is { Cluster.Peers.Count: > 0 });
    }

    /// <summary>Returns the peers, including the node itself.</summary>
    public static IReadOnlyList<PeerSettings> PeersOf(int node, NodeSettings? model) =>
        model is null ? SettingsTemplate.DefaultPeers(node) : SettingsTemplate.WithNode(node, model.Cluster.Peers);

    /// <summary>Returns <c>[security]</c> of the model if it is of the same cluster, and its operator has set the table.</summary>
    public static SecuritySettings? SecurityOf(NodeSettings? model, IReadOnlyList<PeerSettings> peers)
    {
        bool isSameCluster = model is not null && peers.Any(peer => peer.Id == model.Node && peer.Address == model.Self.Address);
        return isSameCluster && !model!.Security.ServesOnlyOwnUser ? model.Security : null;
    }
}
