using Microsoft.Extensions.DependencyInjection;
using Orleans.Streams;

namespace Lattice.Orleans.Streams;

/// <summary>Lets a stopping silo move the last events of its grains, after these are deactivated.</summary>
internal sealed class OutboxRelayStop(string provider, IServiceProvider services) : ILifecycleParticipant<ISiloLifecycle>
{
    private static readonly TimeSpan LongestWait = TimeSpan.FromSeconds(5);

    public void Participate(ISiloLifecycle lifecycle) =>
        lifecycle.Subscribe(
            $"{nameof(OutboxRelay)}-{provider}",
            ServiceLifecycleStage.RuntimeStorageServices,
            _ => Task.CompletedTask,
            StopAsync
        );

    private async Task StopAsync(CancellationToken cancellation)
    {
        if (services.GetKeyedService<IQueueAdapterFactory>(provider) is LatticeStreamAdapter streams)
        {
            using var timeout = new CancellationTokenSource(LongestWait, streams.Layout.Time);
            using var limit = CancellationTokenSource.CreateLinkedTokenSource(cancellation, timeout.Token);
            await streams.StopRelaysAsync(limit.Token).ConfigureAwait(false);
        }
    }
}
