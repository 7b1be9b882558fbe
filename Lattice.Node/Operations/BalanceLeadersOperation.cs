using Lattice.Core.Replication;

namespace Lattice.Node.Operations;

/// <summary>Clears the preferred leader and distributes the leaders evenly over the nodes.</summary>
internal sealed class BalanceLeadersOperation(ClusterObserver observer, LeadershipMoves moves) : IOperation
{
    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(10);
    private static readonly TimeSpan MovesTimeout = TimeSpan.FromSeconds(30);

    /// <inheritdoc/>
    public IReadOnlyList<string> LockedResources => [OperationCatalog.Cluster];

    /// <inheritdoc/>
    public IReadOnlyList<OperationStep> Steps =>
        [
            new("clear the preferred leader", (progress, cancellation) => moves.PreferAsync(0, progress, Timeout, cancellation)),
            new("transfer leaderships", MoveAsync),
        ];

    /// <inheritdoc/>
    public async Task<OperationPlan> PlanAsync(bool isCorrection, CancellationToken cancellation)
    {
        IReadOnlyList<uint> leaderless = (await observer.WaitForLeadersAsync(0.4 * Timeout, cancellation)).Leaderless;
        return leaderless.Count == 0
            ? OperationPlan.Go
            : new OperationPlan
            {
                Refusal =
                    $"There is no leader in group {string.Join(", ", leaderless)}: 'lattice status' shows which nodes are missing. "
                    + "Start them first. Nothing was done.",
            };
    }

    /// <inheritdoc/>
    public bool Replaces(OperationRequest running) => running.Kind == OperationKind.TransferLeadership;

    /// <inheritdoc/>
    public Task<string> RollBackAsync(StepProgress progress, CancellationToken cancellation) =>
        moves.RollBackAsync(progress, Timeout, cancellation);

    private async Task MoveAsync(StepProgress progress, CancellationToken cancellation)
    {
        IReadOnlyList<uint> left = await moves.MoveAsync(Wanted, progress, MovesTimeout, cancellation);
        if (left.Count > 0)
        {
            throw new OperationFailedException(
                $"The leadership of group {string.Join(", ", left)} was not transferred: its new leader has not caught up. "
                    + "The preferred leader is cleared, and the leadership moves automatically when the node is ready."
            );
        }
    }

    /// <summary>Returns the preferred leader of a group; 0 if it is unavailable, so that it does not block the others.</summary>
    private static int Wanted(GroupObservation group) =>
        group.Members.Voters.Count > 0
        && (group.IsPlaced ? group.Placement[0] : LeaderDistribution.Of(group.Group, group.Members.Voters)) is var best
        && group.AvailableVoters.Contains(best)
            ? best
            : 0;
}
