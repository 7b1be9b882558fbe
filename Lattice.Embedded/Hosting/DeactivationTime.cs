using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Options;
using Orleans.Configuration;

namespace Lattice.Embedded.Hosting;

/// <summary>
/// Gives the grains of a stopping silo the host's whole <see cref="HostOptions.ShutdownTimeout"/> for their last writes. Orleans would
/// abandon <c>OnDeactivateAsync</c> after 30 s, and go on as after a success. A timeout that the application has set stays.
/// </summary>
internal sealed class DeactivationTime(
    IOptions<HostOptions> host,
    IOptions<GrainCollectionOptions> grains,
    IHostApplicationLifetime lifetime
) : IHostedService
{
    public Task StartAsync(CancellationToken cancellationToken)
    {
        lifetime.ApplicationStopping.Register(Extend);
        return Task.CompletedTask;
    }

    public Task StopAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    private void Extend()
    {
        (TimeSpan ofStop, TimeSpan ofGrains) = (host.Value.ShutdownTimeout, grains.Value.DeactivationTimeout);
        if (ofGrains == GrainCollectionOptions.DEFAULT_DEACTIVATION_TIMEOUT && (ofStop > ofGrains || ofStop == Timeout.InfiniteTimeSpan))
        {
            grains.Value.DeactivationTimeout = ofStop;
        }
    }
}
