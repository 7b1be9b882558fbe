using Lattice.Node.Operations;

namespace Lattice.Grains;

internal sealed class AdminGrainClient(IGrainFactory grains) : IOperations
{
    private IAdminGrain Admin => grains.GetGrain<IAdminGrain>(0);

    public Task<OperationPlan> PlanAsync(OperationRequest request) => Admin.Plan(request).AsTask();

    public Task<OperationReport> StartAsync(OperationRequest request) => Admin.Start(request).AsTask();

    public Task<OperationReport?> FindAsync(Guid id) => Admin.Find(id).AsTask();

    public Task<OperationReport?> CancelAsync(Guid id, string who) => Admin.Cancel(id, who).AsTask();

    public Task<OperationHistory> ListAsync() => Admin.List().AsTask();

    public Task NoteAsync(AuditEvent told) => grains.GetGrain<IAuditGrain>(0).Note(told).AsTask();

    public Task NoteDeniedAsync(string who, string what, string why) => Admin.NoteDenied(who, what, why).AsTask();

    public Task MaintainAsync() => Admin.Resume().AsTask();
}
