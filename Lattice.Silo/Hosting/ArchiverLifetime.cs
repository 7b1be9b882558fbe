using Lattice.Node.Archiving;
using Lattice.Node.LifeCycle;
using Microsoft.Extensions.Hosting;

namespace Lattice.Silo.Hosting;

/// <summary>
/// Runs the archiver. In an application it outlasts the other hosted services, and flushes once more when the grains are deactivated,
/// because they write their states then.
/// </summary>
internal sealed class ArchiverLifetime(Archiver archiver, FlushAtStop flush, NodeLifeCycle lifeCycle, FatalReason fatal)
    : IHostedService,
        ILifecycleParticipant<ISiloLifecycle>
{
    private bool _waitsForGrains;

    /// <inheritdoc/>
    public Task StartAsync(CancellationToken cancellationToken) => archiver.StartAsync(cancellationToken);

    /// <inheritdoc/>
    public Task StopAsync(CancellationToken cancellationToken)
    {
        _waitsForGrains =
            fatal is { IsInApplication: true, Reason: null } && lifeCycle.Phase == NodePhase.Serving && archiver.ExecuteTask is not null;
        return _waitsForGrains ? Task.CompletedTask : archiver.StopAsync(cancellationToken);
    }

    // At this stage of a stop, the grains are gone, and the silos still answer each other.
    public void Participate(ISiloLifecycle observer) =>
        observer.Subscribe(nameof(ArchiverLifetime), ServiceLifecycleStage.ApplicationServices, _ => Task.CompletedTask, StopLastAsync);

    private async Task StopLastAsync(CancellationToken cancellation)
    {
        if (_waitsForGrains)
        {
            await flush.RunAsync(cancellation).ConfigureAwait(false);
            await archiver.StopAsync(cancellation).ConfigureAwait(false);
        }
    }
}
