namespace Lattice.Node.Operations;

/// <summary>Reaches the <see cref="OperationManager"/> of the cluster, on whichever node hosts it.</summary>
public interface IOperations
{
    Task<OperationPlan> PlanAsync(OperationRequest request);

    Task<OperationReport> StartAsync(OperationRequest request);

    Task<OperationReport?> FindAsync(Guid id);

    Task<OperationReport?> CancelAsync(Guid id, string who);

    Task<OperationHistory> ListAsync();

    Task NoteAsync(AuditEvent told);

    Task NoteDeniedAsync(string who, string what, string why);

    Task MaintainAsync();
}
