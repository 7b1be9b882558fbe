using Lattice.Client;
using Microsoft.Extensions.Diagnostics.HealthChecks;

namespace Lattice.Aspire.Client;

/// <summary>Reads a record. The cluster answers only if a majority of its nodes is available.</summary>
internal sealed class LatticeHealthCheck(ILatticeClient client) : IHealthCheck
{
    // This lease never exists, and every token may ask for it.
    private const ulong NoLease = 0;

    /// <inheritdoc/>
    public async Task<HealthCheckResult> CheckHealthAsync(HealthCheckContext context, CancellationToken cancellationToken = default)
    {
        try
        {
            await client.GetLeaseAsync(NoLease, cancellationToken).ConfigureAwait(false);
            return HealthCheckResult.Healthy();
        }
        catch (LatticeException e)
        {
            return new HealthCheckResult(context.Registration.FailureStatus, e.Message, e);
        }
    }
}
