using Lattice.Client;
using Microsoft.Extensions.Diagnostics.HealthChecks;

namespace Lattice.Aspire.Client;

/// <summary>Reads a record. The cluster answers only if a majority of its nodes is available.</summary>
internal sealed class LatticeHealthCheck(ILatticeClient client) : IHealthCheck
{
    // No record needs to exist.
    private const string Key = "health";

    /// <inheritdoc/>
    public async Task<HealthCheckResult> CheckHealthAsync(HealthCheckContext context, CancellationToken cancellationToken = default)
    {
        try
        {
            await client.GetAsync(Key, cancellation: cancellationToken).ConfigureAwait(false);
            return HealthCheckResult.Healthy();
        }
        catch (LatticeException e)
        {
            return new HealthCheckResult(context.Registration.FailureStatus, e.Message, e);
        }
    }
}
