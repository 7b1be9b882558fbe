using Lattice.Node.Verifiers;
using Microsoft.Extensions.Logging;
using Orleans.Concurrency;
using Orleans.Placement;

namespace Lattice.Grains;

/// <summary>Hosts the verifier of a group: one activation in the cluster, placed on the node that first calls it.</summary>
[Reentrant]
[PreferLocalPlacement]
internal sealed class VerifierGrain(IServiceProvider services, ILogger<VerifierGrain> logger) : Grain, IVerifierGrain, IDisposable
{
    private GroupVerifier? _verifier;

    private GroupVerifier Verifier => _verifier ?? throw new InvalidOperationException("The grain is used before it is activated.");

    /// <inheritdoc/>
    public override Task OnActivateAsync(CancellationToken cancellationToken)
    {
        _verifier = GroupVerifier.Create(services, (uint)this.GetPrimaryKeyLong(), logger);
        return base.OnActivateAsync(cancellationToken);
    }

    /// <inheritdoc/>
    public void Dispose() => _verifier?.Dispose();

    /// <inheritdoc/>
    public async ValueTask<VerifierReport> Compare() => await Verifier.CompareIfDueAsync();

    /// <inheritdoc/>
    public async ValueTask<IncidentHistory> Incidents() => await Verifier.IncidentsAsync();
}
