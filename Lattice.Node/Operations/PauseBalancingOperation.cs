namespace Lattice.Node.Operations;

/// <summary>Pauses or resumes the automatic splits, merges and moves of the <see cref="Balancer"/>.</summary>
internal sealed class PauseBalancingOperation(bool pause, CatalogStore catalog) : IOperation
{
    /// <inheritdoc/>
    public IReadOnlyList<string> LockedResources => ["balancing"];

    /// <inheritdoc/>
    public IReadOnlyList<OperationStep> Steps =>
        [new(pause ? "pause balancing" : "resume balancing", (_, _) => catalog.ChangeAsync(now => now with { IsBalancing = !pause }))];

    /// <inheritdoc/>
    public Task<OperationPlan> PlanAsync(bool isCorrection, CancellationToken cancellation) => Task.FromResult(OperationPlan.Go);

    /// <inheritdoc/>
    public Task<string> RollBackAsync(StepProgress progress, CancellationToken cancellation) =>
        Task.FromResult("'lattice status --verbose' shows whether balancing is paused.");
}
