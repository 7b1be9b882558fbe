using System.Collections.Immutable;
using Lattice.Core.Catalog;

namespace Lattice.Node.Operations;

/// <summary>Moves one replica of a group to another node.</summary>
internal sealed class MoveGroupOperation(
    OperationRequest request,
    ClusterObserver observer,
    CatalogStore catalog,
    PlacementChanges placement
) : IOperation
{
    /// <inheritdoc/>
    public IReadOnlyList<string> LockedResources => [OperationCatalog.Cluster];

    /// <inheritdoc/>
    public IReadOnlyList<OperationStep> Steps =>
        [
            new("change the placement", (_, _) => catalog.ChangeAsync(now => Replace(now, request.Node, request.ToNode))),
            new("copy the group", (_, cancellation) =>
                placement.WaitAsync(g => g.Group == request.Group, cancellation, waitsForAbsent: true)
            ),
        ];

    /// <inheritdoc/>
    public async Task<OperationPlan> PlanAsync(bool isCorrection, CancellationToken cancellation)
    {
        ClusterSnapshot snapshot = await observer.GetSnapshotAsync();
        ImmutableArray<int> nodes = snapshot.Catalog.NodesOf(request.Group);
        string? why =
            snapshot.Catalog.Replicas == 0 ? RebalanceOperation.AllNodesStoreAllGroups
            : !nodes.IsEmpty && !nodes.Contains(request.Node)
                ? $"Group {request.Group} is not on node {request.Node}, but on the nodes {string.Join(", ", nodes)}."
            : PlacementChanges.Refusal(snapshot, request.Group, nodes.Add(request.ToNode));
        return new OperationPlan { Refusal = why is null ? null : $"{why} Nothing was done." };
    }

    /// <inheritdoc/>
    public async Task<string> RollBackAsync(StepProgress progress, CancellationToken cancellation)
    {
        await catalog.ChangeAsync(now => Replace(now, request.ToNode, request.Node));
        return $"Group {request.Group} stays on node {request.Node}, or returns to it.";
    }

    private SystemCatalog? Replace(SystemCatalog now, int from, int to) =>
        now.NodesOf(request.Group) is var nodes && nodes.Contains(from) && !nodes.Contains(to)
            ? now.Place(request.Group, nodes.Replace(from, to))
            : null;
}
