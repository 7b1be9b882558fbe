namespace Lattice.Grains;

/// <summary>
/// Runs the operations of operators; key 0, one activation in the cluster. An operation continues if its caller disconnects. If
/// the node that runs it fails, another node resumes it from the journal.
/// </summary>
[Alias("lattice.admin")]
internal interface IAdminGrain : IGrainWithIntegerKey
{
    /// <summary>
    /// Returns the effects of an operation, whether it is permitted and what the operator has to confirm. Changes nothing.
    /// </summary>
    [Alias("plan")]
    [ResponseTimeout("00:00:10")]
    ValueTask<OperationPlan> Plan(OperationRequest request);

    /// <summary>Starts an operation. Idempotent for the same id.</summary>
    /// <returns>The state of the operation. If it did not start, <see cref="OperationReport.Refusal"/> gives the reason.</returns>
    [Alias("start")]
    [ResponseTimeout("00:00:15")]
    ValueTask<OperationReport> Start(OperationRequest request);

    /// <summary>Returns the state of an operation; null if the id is unknown.</summary>
    [Alias("find")]
    [ResponseTimeout("00:00:10")]
    ValueTask<OperationReport?> Find(Guid id);

    /// <summary>Cancels a running operation and rolls back its completed steps. Idempotent.</summary>
    /// <param name="id">Id of the operation.</param>
    /// <param name="who">Caller, for the audit trail.</param>
    /// <returns>
    /// The state of the operation, which has <see cref="OperationReport.HasEnded"/> after the rollback; null if the id is
    /// unknown.
    /// </returns>
    [Alias("cancel")]
    [ResponseTimeout("00:00:10")]
    ValueTask<OperationReport?> Cancel(Guid id, string who);

    /// <summary>Returns the latest operations, newest first.</summary>
    [Alias("list")]
    [ResponseTimeout("00:00:10")]
    ValueTask<OperationHistory> List();

    /// <summary>Records a rejected operator request in the audit trail. Nodes call it, at a limited rate.</summary>
    /// <param name="who">Name of the caller's token.</param>
    /// <param name="what">The requested operation.</param>
    /// <param name="why">Reason for the rejection.</param>
    [Alias("note-denied")]
    [ResponseTimeout("00:00:10")]
    ValueTask NoteDenied(string who, string what, string why);

    /// <summary>Resumes operations whose node failed. Nodes call it periodically.</summary>
    [Alias("resume")]
    [ResponseTimeout("00:00:10")]
    ValueTask Resume();
}
