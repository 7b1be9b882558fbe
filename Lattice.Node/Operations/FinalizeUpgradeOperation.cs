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
        ClusterSnapshot latest = null!;
        await observer.WaitForAsync(
            snapshot =>
            {
                latest = snapshot;
                return Task.FromResult(snapshot.System.Leader != 0 && Silent(snapshot).Count == 0);
            },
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

        if (Silent(latest) is { Count: > 0 } silent)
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
                        + $"If an upgrade is in progress, upgrade that node too and repeat the command. Nothing was done."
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

    private static List<int> Silent(ClusterSnapshot snapshot) => [.. Members(snapshot).Where(n => !snapshot.Nodes.ContainsKey(n))];

    private async Task RaiseAsync(StepProgress progress, CancellationToken cancellation)
    {
        bool isRaised = await observer.WaitForAsync(
            async snapshot =>
            {
                bool agreed = false;
                return snapshot.System.Leader != 0
                    && await observer.CallAsync(snapshot.System.Leader, async service => agreed = await service.RaiseLevel())
                    && agreed;
            },
            AgreementTimeout,
            cancellation
        );
        if (!isRaised)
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
        bool isFollowed = await observer.WaitForAsync(
            snapshot =>
            {
                int level = snapshot.Nodes.Values.Max(n => n.Level);
                int[] behind = [.. snapshot.Nodes.Values.Where(n => n.Level < level).Select(n => n.Node)];
                progress.Report(
                    behind.Length == 0 ? "" : $"waiting for node {string.Join(", ", behind)}",
                    snapshot.Nodes.Count - behind.Length,
                    snapshot.Nodes.Count
                );
                progress.SetFact("level", level.ToString(CultureInfo.InvariantCulture));
                return Task.FromResult(behind.Length == 0);
            },
            AgreementTimeout,
            cancellation
        );
        if (!isFollowed)
        {
            throw new OperationFailedException(
                "The feature level is raised, but some nodes do not use it yet because they are behind or unreachable. "
                    + "They switch automatically when they have caught up; 'lattice status --verbose' shows them."
            );
        }
    }
}
