using System.Globalization;
using Lattice.Core.Catalog;
using Lattice.Node.Balancing;

namespace Lattice.Node.Operations;

/// <summary>Makes the moves that the request names, or else all that balance the cluster. Can change the number of replicas.</summary>
internal sealed class RebalanceOperation(
    OperationRequest request,
    ClusterObserver observer,
    CatalogStore catalog,
    PlacementChanges placement
) : IOperation
{
    internal const string AllNodesStoreAllGroups =
        "Every node stores every group, so groups cannot move. 'lattice admin rebalance --replicas 3' keeps each on three nodes.";

    private static readonly TimeSpan ElectionTimeout = TimeSpan.FromSeconds(4);

    /// <inheritdoc/>
    public IReadOnlyList<string> LockedResources => [OperationCatalog.ResourceOf(request)];

    /// <inheritdoc/>
    public IReadOnlyList<OperationStep> Steps =>
        [
            new("move groups", (progress, stop) =>
                request.Moves is { } moves ? placement.MoveAsync(moves, stop) : BalanceAsync(progress, stop)
            ),
        ];

    /// <inheritdoc/>
    public async Task<OperationPlan> PlanAsync(bool isCorrection, CancellationToken cancellation)
    {
        ClusterSnapshot snapshot = await observer.WaitForLeadersAsync(ElectionTimeout, cancellation);
        if (Objection(snapshot) is { } why)
        {
            return new OperationPlan { Refusal = $"{why} Nothing was done." };
        }

        ClusterUsage usage = snapshot.Usage(WithReplicas(snapshot.Catalog, snapshot));
        var plan = new OperationPlan { Moves = request.Moves ?? PlacementPlanner.Balance(usage).Select(PlacementChanges.ToMove).ToArray() };
        int before = snapshot.Catalog.Replicas == 0 ? usage.Nodes.Count : Math.Min(snapshot.Catalog.Replicas, usage.Nodes.Count);
        return request.Replicas == 0 || request.Replicas >= before
            ? plan
            : plan with
            {
                Warning =
                    $"Each group will have {request.Replicas} replicas instead of {before}, and the others are deleted. "
                    + $"A group stops when more than {request.Replicas / 2} of its nodes fail.",
                Confirmation = "yes",
            };
    }

    /// <inheritdoc/>
    public Task<string> RollBackAsync(StepProgress progress, CancellationToken cancellation) =>
        Task.FromResult("A group that began to move completes its move. 'lattice admin pause-balancing' prevents further moves.");

    private string? Objection(ClusterSnapshot snapshot) =>
        request switch
        {
            { Replicas: not 0 } when !SystemCatalog.IsValidReplicas(request.Replicas) =>
                $"A group has 3, 5 or 7 replicas, not {request.Replicas}.",
            { Replicas: 0 } when snapshot.Catalog.Replicas == 0 => AllNodesStoreAllGroups,
            { Moves: { } moves } => moves
                .Select(m => PlacementChanges.Refusal(snapshot, m.Group, m.To))
                .FirstOrDefault(why => why is not null),
            _ when snapshot.MissingMembers is [_, ..] missing =>
                $"Node {string.Join(", ", missing)} is down or catching up, and groups are balanced only among all members. "
                    + "Start it, or remove it with 'lattice admin remove-node'.",
            _ when snapshot.Leaderless is [_, ..] groups =>
                $"There is no leader in group {string.Join(", ", groups)}: see 'lattice status'.",
            _ => null,
        };

    private SystemCatalog WithReplicas(SystemCatalog now, ClusterSnapshot snapshot) =>
        request.Replicas == 0 ? now : now.WithReplicas(request.Replicas, snapshot.System.Members.Voters);

    private async Task BalanceAsync(StepProgress progress, CancellationToken cancellation)
    {
        if (request.Replicas != 0)
        {
            ClusterSnapshot snapshot = await observer.GetSnapshotAsync();
            await catalog.ChangeAsync(now => WithReplicas(now, snapshot));
        }

        int moves = await placement.FollowAsync(
            snapshot =>
                snapshot.MissingMembers is [_, ..] missing
                    ? throw new OperationFailedException(
                        $"Node {string.Join(", ", missing)} does not respond. Completed moves remain; repeat the command when it is back."
                    )
                    : PlacementPlanner.Balance(snapshot.Usage()),
            progress,
            cancellation
        );
        progress.SetFact("moves", moves.ToString(CultureInfo.InvariantCulture));
    }
}
