using Lattice.Core.Consensus;
using Lattice.Core.Histories;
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

    /// <inheritdoc/>
    public override bool NamesHistory => name is not ("no-histories" or "unnamed-frames");

    /// <summary>Without histories, only the nodes of a recovery learn of it.</summary>
    public override bool Drops(uint group, Message message) =>
        !NamesHistory
        && message.Kind is MessageKind.History or MessageKind.HistoryReply
        && HistoryReport.Decode(message.Data.Span).Own?.Branches is [.., var last]
        && !Array.Exists(last.Participants, participant => participant.Node == message.To);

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
