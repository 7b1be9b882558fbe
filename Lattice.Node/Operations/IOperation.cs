namespace Lattice.Node.Operations;

/// <summary>
/// An operator's operation on the cluster, divided into steps. A step may be repeated after the failure of the node that ran it.
/// Therefore steps are idempotent.
/// </summary>
internal interface IOperation
{
    /// <summary>Resources that the operation locks. Operations with a common resource do not run concurrently.</summary>
    IReadOnlyList<string> LockedResources { get; }

    /// <summary>The steps in order. Always the same for the same request.</summary>
    IReadOnlyList<OperationStep> Steps { get; }

    /// <summary>Determines the effects of the operation and whether it is permitted. Changes nothing.</summary>
    /// <param name="isCorrection">
    /// Whether the operation replaces a running one (<see cref="Replaces"/>). The unfinished work of that one is no reason to
    /// reject it.
    /// </param>
    /// <param name="cancellation">Cancels the check.</param>
    Task<OperationPlan> PlanAsync(bool isCorrection, CancellationToken cancellation);

    /// <summary>
    /// Returns whether the operation replaces a running one instead of waiting for it. Its steps can continue from any step of
    /// the other one.
    /// </summary>
    bool Replaces(OperationRequest running) => false;

    /// <summary>Rolls back the completed steps of a cancelled operation. May be repeated, as steps may.</summary>
    /// <returns>The resulting state of the cluster, and the remedy for steps that cannot be rolled back.</returns>
    /// <exception cref="OperationFailedException">The rollback failed.</exception>
    Task<string> RollBackAsync(StepProgress progress, CancellationToken cancellation);
}

/// <summary>A step of an operation.</summary>
/// <param name="Name">Name of the step for operators.</param>
/// <param name="RunAsync">Runs the step.</param>
internal sealed record OperationStep(string Name, Func<StepProgress, CancellationToken, Task> RunAsync);

/// <summary>An operation cannot continue. The message gives the reason, the consequences and the remedy.</summary>
internal sealed class OperationFailedException(string message) : Exception(message);
