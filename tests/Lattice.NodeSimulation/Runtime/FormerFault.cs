using Lattice.Core.Consensus;
using Lattice.Core.Startup;
using Lattice.Core.Upgrade;
using Lattice.NodeSimulation.Standbys;
using Lattice.Simulation.Breaks;

namespace Lattice.NodeSimulation.Runtime;

/// <summary>A fault of a former version that is put back, outside of the product's code.</summary>
internal sealed class FormerFault(string? name) : DeliberateBreak
{
    public static string[] Names => ["unnamed-frames", "hide-unserved-slots", "skip-barrier", "no-histories", .. StandbyDefects.Names];

    /// <summary>False: a node with the backup of another cluster takes part in elections.</summary>
    public override bool NamesCluster => name != "unnamed-frames";

    /// <summary>Whether a backup of the cluster takes the groups as one node has them, without the barrier.</summary>
    public bool SkipsBarrier => name == "skip-barrier";

    /// <summary>Without histories, a node has the rules of version 0.5.0.</summary>
    public override NodeCoreOptions Change(NodeCoreOptions options) =>
        name is "no-histories" or "unnamed-frames"
            ? options with
            {
                Levels = options.Levels with { Newest = Math.Min(options.Levels.Newest, FeatureLevels.Histories - 1) },
            }
            : options;

    /// <summary>Nor did voters say that they are intact, which also keeps such a node from recovering their group.</summary>
    public override Message? Rewrite(Message message) =>
        !NamesCluster && message.Kind == MessageKind.RecoveryVoteReply ? message with { Commit = 0 } : null;

    /// <summary>Removes the problem that no group serves some slots.</summary>
    public ClusterStatus Rewrite(ClusterStatus status) =>
        name != "hide-unserved-slots"
            ? status
            : status with
            {
                Nodes =
                [
                    .. status.Nodes.Select(node =>
                        node with
                        {
                            Problems = [.. node.Problems.Where(p => !p.StartsWith("No group serves", StringComparison.Ordinal))],
                        }
                    ),
                ],
            };
}
