using Lattice.Node.Operations;
using Microsoft.Extensions.Logging;

namespace Lattice.NodeSimulation.Nodes;

/// <summary>The admin grain: on the node that calls it first, and on another one when the membership no longer lists that.</summary>
internal sealed class SimulatedAdminGrain(Silos silos, SimulatedNode self) : IOperations
{
    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(15);

    public Task<OperationPlan> PlanAsync(OperationRequest request) => CallAsync(manager => manager.PlanAsync(request));

    public Task<OperationReport> StartAsync(OperationRequest request) => CallAsync(manager => manager.StartAsync(request));

    public Task<OperationReport?> FindAsync(Guid id) => CallAsync(manager => manager.FindAsync(id));

    public Task<OperationReport?> CancelAsync(Guid id, string who) => CallAsync(manager => manager.CancelAsync(id, who));

    public Task<OperationHistory> ListAsync() => CallAsync(manager => manager.ListAsync());

    public Task NoteAsync(AuditEvent told) => TellAsync(manager => manager.NoteAsync(told));

    public Task NoteDeniedAsync(string who, string what, string why) => TellAsync(manager => manager.NoteDeniedAsync(who, what, why));

    public Task MaintainAsync() => TellAsync(manager => manager.MaintainAsync());

    private Task<bool> TellAsync(Func<OperationManager, Task> call) =>
        CallAsync(async manager =>
        {
            await call(manager);
            return true;
        });

    private Task<T> CallAsync<T>(Func<OperationManager, Task<T>> call)
    {
        if (silos.AdminHost is not { } host || !silos.Members.ContainsValue(host))
        {
            silos.AdminHost = silos.Members.ContainsValue(self) ? self : null;
        }

        return silos.CallAsync(
            self,
            silos.AdminHost,
            node => call(node.Get<AdminActivation>().Manager),
            Timeout,
            new SiloUnavailableException("The silo is gone.")
        );
    }
}

/// <summary>The admin grain on one node, with its journal in the system group.</summary>
internal sealed class AdminActivation(IServiceProvider services, ILogger<AdminActivation> logger)
{
    public OperationManager Manager { get; } =
        OperationManager.Create(services, RecordStorage.Open<JournalContent>(services, "operations"), logger);
}
