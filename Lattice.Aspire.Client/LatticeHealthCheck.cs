using Lattice.Client;
using Lattice.Client.Core.Recipes;
using Microsoft.Extensions.Diagnostics.HealthChecks;

namespace Lattice.Aspire.Client;

internal sealed class LatticeHealthCheck(ILatticeClient client) : IHealthCheck
{
    public async Task<HealthCheckResult> CheckHealthAsync(HealthCheckContext context, CancellationToken cancellationToken = default) =>
        await ClusterProbe.FindFailureAsync(client, cancellationToken).ConfigureAwait(false) is { } failure
            ? new HealthCheckResult(context.Registration.FailureStatus, failure.Message, failure)
            : HealthCheckResult.Healthy();
}
