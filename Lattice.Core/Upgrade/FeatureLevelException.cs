namespace Lattice.Core.Upgrade;

/// <summary>Thrown when this binary is older than the feature level of the cluster.</summary>
public sealed class FeatureLevelException : Exception
{
    private FeatureLevelException(string message, int level)
        : base(message) => Level = level;

    /// <summary>Feature level of the cluster.</summary>
    internal int Level { get; }

    /// <param name="node">Node id.</param>
    /// <param name="level">Feature level of the cluster.</param>
    /// <param name="known">Feature levels that the binary supports.</param>
    /// <exception cref="FeatureLevelException">The binary does not support the level.</exception>
    internal static void ThrowIfNewer(int node, int level, LevelRange known)
    {
        if (level > known.Newest)
        {
            throw new FeatureLevelException(
                $"Node {node} cannot run this version of Lattice: the cluster works at feature level {level} "
                    + $"and this version knows levels up to {known.Newest}. "
                    + "An upgrade was finalized, which cannot be undone. Start the node with the version that the other nodes run "
                    + "('lattice status --verbose' shows it), or with a newer one. Its data is intact.",
                level
            );
        }
    }
}
