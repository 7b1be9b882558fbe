using Lattice.Silo.Configuration;

namespace Lattice.Cli.Cluster;

/// <summary>Loads the settings of a stopped node on this machine.</summary>
internal static class LocalNode
{
    /// <summary>Loads the given file, or the node's file in the configuration folder.</summary>
    /// <exception cref="CommandFailedException">The file cannot be used. Nothing was changed.</exception>
    public static NodeSettings Load(Shell shell, int node, string? config, string alternative = "")
    {
        string file = config ?? ClusterLocator.Of(shell).FindFileOf(node);
        SettingsResult loaded = SettingsFile.Load(file, node, shell.Paths);
        NodeSettings settings = loaded.Settings
            ?? throw new CommandFailedException(
                ExitCodes.Negative,
                $"The configuration '{file}' cannot be used, so the data directory of node {node} is unknown. "
                    + "Nothing was changed. Give the node's configuration with --config "
                    + $"FILE{alternative}:\n{string.Join('\n', loaded.Errors)}"
            );
        RequireRootOfDevCluster(settings, shell.Paths);
        return settings;
    }

    /// <summary>The files of <c>lattice dev --root</c> name no data directory. With another root, a command would use other data.</summary>
    private static void RequireRootOfDevCluster(NodeSettings settings, LatticePaths paths)
    {
        string used = settings.Storage.DataDirectory;
        if (settings.Cluster.Name != "dev" || used != Path.GetFullPath(paths.DataOf(settings.Node)))
        {
            return;
        }

        var ofFile = new LatticePaths(Path.GetFullPath(Path.Combine(settings.File, "../../..")));
        if (
            Directory.Exists(ofFile.DataRoot)
            && File.Exists(ofFile.ConfigurationOf(settings.Node))
            && used != Path.GetFullPath(ofFile.DataOf(settings.Node))
        )
        {
            throw new CommandFailedException(
                ExitCodes.Negative,
                $"'{settings.File}' belongs to the cluster of 'lattice dev' in {ofFile.Root}, but this command would use {used}. "
                    + $"Set the variable {LatticePaths.RootVariable} to {ofFile.Root}, and repeat the command. Nothing was changed."
            );
        }
    }
}
