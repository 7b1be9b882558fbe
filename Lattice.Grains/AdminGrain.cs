using Lattice.Node.Operations;
using Microsoft.Extensions.Logging;
using Orleans.Concurrency;
using Orleans.Placement;

namespace Lattice.Grains;

/// <summary>
/// Hosts the operations of the cluster: one activation, placed on the node that first calls it. A new activation resumes
/// unfinished operations.
/// </summary>
[Reentrant]
[PreferLocalPlacement]
internal sealed class AdminGrain(IServiceProvider services, TimeProvider time, ILogger<AdminGrain> logger)
    : Grain,
        IAdminGrain,
        IAuditGrain,
        IDisposable
{
    private OperationManager? _manager;

    private OperationManager Manager => _manager ?? throw new InvalidOperationException("The grain is used before it is activated.");

    /// <inheritdoc/>
    public override Task OnActivateAsync(CancellationToken cancellationToken)
    {
        _manager = OperationManager.Create(
            services,
            new GrainStateStore<JournalContent>(
                LatticeStorage.Find(services),
                this.GetGrainId(),
                "operations",
                "The history of operations is unavailable: operations continue without it.",
                time,
                logger
            ),
            logger
        );
        return base.OnActivateAsync(cancellationToken);
    }

    /// <inheritdoc/>
    public override async Task OnDeactivateAsync(DeactivationReason reason, CancellationToken cancellationToken)
    {
        await Manager.CloseAsync();
        await base.OnDeactivateAsync(reason, cancellationToken);
    }

    /// <inheritdoc/>
    public void Dispose() => _manager?.Dispose();

    /// <inheritdoc/>
    public async ValueTask<OperationPlan> Plan(OperationRequest request) => await Manager.PlanAsync(request);

    /// <inheritdoc/>
    public async ValueTask<OperationReport> Start(OperationRequest request) => await Manager.StartAsync(request);

    /// <inheritdoc/>
    public async ValueTask<OperationReport?> Find(Guid id) => await Manager.FindAsync(id);

    /// <inheritdoc/>
    public async ValueTask<OperationReport?> Cancel(Guid id, string who) => await Manager.CancelAsync(id, who);

    /// <inheritdoc/>
    public async ValueTask<OperationHistory> List() => await Manager.ListAsync();

    /// <inheritdoc/>
    public async ValueTask Note(AuditEvent told) => await Manager.NoteAsync(told);

    /// <inheritdoc/>
    public async ValueTask NoteDenied(string who, string what, string why) => await Manager.NoteDeniedAsync(who, what, why);

    /// <inheritdoc/>
    public async ValueTask Resume() => await Manager.MaintainAsync();
}
