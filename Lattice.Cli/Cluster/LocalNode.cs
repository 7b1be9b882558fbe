using Lattice.Silo.Configuration;

namespace Lattice.Cli.Cluster;

/// <summary>Loads the settings of a stopped node on this machine.</summary>
internal static class LocalNode
{
    /// <summary>Loads the given file, or the node's file in the configuration folder.</summary>
    /// <exception cref="CommandFailedException">The file cannot be used. Nothing was changed.</exception>
    public static NodeSettings Load(Shell shell, int node, string? config, string alternative = "")
    {
        string file = config ?? shell.Paths.ConfigurationOf(node);
        SettingsResult loaded = SettingsFile.Load(file, node, shell.Paths);
        return loaded.Settings
            ?? throw new CommandFailedException(
                ExitCodes.Negative,
                $"The configuration '{file}' cannot be used, so the data directory of node {node} is unknown. "
                    + "Nothing was changed. Give the node's configuration with --config "
                    + $"FILE{alternative}:\n{string.Join('\n', loaded.Errors)}"
            );
    }
}
