using System.Globalization;
using Lattice.Protocol.Peers;

namespace Lattice.Node.Operations;

/// <summary>
/// Raises the cluster's feature level to the highest one that all members support. Earlier versions can no longer run in the
/// cluster afterwards.
/// </summary>
internal sealed class FinalizeUpgradeOperation(ClusterObserver observer) : IOperation
{
    // The leader must have received a message from every member since its election.
    private static readonly TimeSpan AgreementTimeout = TimeSpan.FromSeconds(10);

    /// <inheritdoc/>
    public IReadOnlyList<string> LockedResources => [OperationCatalog.Cluster];

    /// <inheritdoc/>
    public IReadOnlyList<OperationStep> Steps =>
        [new("raise the feature level", RaiseAsync), new("wait until all nodes use it", FollowAsync)];

    /// <inheritdoc/>
    public async Task<OperationPlan> PlanAsync(bool isCorrection, CancellationToken cancellation)
    {
        ClusterSnapshot latest = await observer.WaitUntilAsync(
            static s => s is { System.Leader: not 0, SilentMembers: [] },
            0.4 * AgreementTimeout,
            cancellation
        );
        if (latest.System.Leader == 0)
        {
            return Refused(
                "The system group has no leader, so no change can be committed: 'lattice status' shows which nodes are missing. "
                    + "Start them first. Nothing was done."
            );
        }

        if (latest.SilentMembers is { Count: > 0 } silent)
        {
            return Refused(
                $"Node {string.Join(", ", silent)} does not respond, so its version is unknown. "
                    + "Start it, or remove it with 'lattice admin remove-node', and repeat the command. Nothing was done."
            );
        }

        NodeMembership hindrance = Members(latest).Select(n => latest.Nodes[n]).MinBy(n => n.NewestLevel)!;
        int level = latest.Nodes[latest.System.Leader].Level;
        return hindrance.NewestLevel > level
            ? new OperationPlan
            {
                Warning = string.Create(
                    CultureInfo.InvariantCulture,
                    $"The cluster goes from feature level {level} to {hindrance.NewestLevel}. This cannot be undone: "
                        + $"versions of Lattice that support only levels up to {level} can no longer run on these nodes."
                ),
                Confirmation = "yes",
            }
            : Refused(
                string.Create(
                    CultureInfo.InvariantCulture,
                    $"There is nothing to finalize: the cluster runs at feature level {level}, "
                        + $"and node {hindrance.Node} (version {hindrance.Version}) supports no higher one. "
                        + $"If that is the former version, upgrade the node and repeat the command. "
                        + $"Otherwise the upgrade is complete without this step. Nothing was done."
                )
            );
    }

    /// <inheritdoc/>
    public async Task<string> RollBackAsync(StepProgress progress, CancellationToken cancellation)
    {
        int level = (await observer.GetSnapshotAsync()).Nodes.Values.Select(n => n.Level).DefaultIfEmpty().Max();
        return string.Create(
            CultureInfo.InvariantCulture,
            $"The cluster runs at feature level {level}. A feature level cannot be lowered."
        );
    }

    private static OperationPlan Refused(string why) => new() { Refusal = why };

    private static IEnumerable<int> Members(ClusterSnapshot snapshot) =>
        snapshot.System.Members.Voters.Concat(snapshot.System.Members.Learners);

    private async Task RaiseAsync(StepProgress progress, CancellationToken cancellation)
    {
        if (!await observer.CommitAsync(static leader => leader.RaiseLevel(), AgreementTimeout, cancellation))
        {
            throw new OperationFailedException(
                "The system group did not raise the feature level: a member is unreachable or runs an earlier version. "
                    + "'lattice status --verbose' shows versions and links. The level is unchanged; "
                    + "repeat the command when all nodes are reachable."
            );
        }
    }

    private async Task FollowAsync(StepProgress progress, CancellationToken cancellation)
    {
        bool IsBehind(ClusterSnapshot snapshot, NodeMembership node)
        {
            int level = snapshot.Nodes.Values.Max(n => n.Level);
            progress.SetFact("level", level.ToString(CultureInfo.InvariantCulture));
            return node.Level < level;
        }

        if (!await observer.WaitForNodesAsync(IsBehind, progress, AgreementTimeout, cancellation))
        {
            throw new OperationFailedException(
                "The feature level is raised, but some nodes do not use it yet because they are behind or unreachable. "
                    + "They switch automatically when they have caught up; 'lattice status --verbose' shows them."
            );
        }
    }
}
