using Lattice.Client;
using Lattice.Client.Core.Applications;
using Lattice.Orleans.Connections;
using Microsoft.Extensions.Options;
using Orleans.Configuration;

namespace Lattice.Orleans.Reminders;

/// <summary>This silo's copy of <see cref="Layout.IsPaused"/>. Only a restore sets that, so a false one is final.</summary>
internal sealed class ReminderPause(IOptions<ClusterOptions> cluster)
{
    private volatile bool _isPaused;
    private volatile bool _hasEnded;

    public bool IsPaused => _isPaused;

    public async Task<bool> ReadAsync(ILatticeClient lattice, CancellationToken cancellation)
    {
        if (!_hasEnded)
        {
            _isPaused = await new LayoutRecords(lattice, cluster.Value.ServiceId).IsPausedAsync(cancellation).ConfigureAwait(false);
            _hasEnded = !_isPaused;
        }

        return _isPaused;
    }

    /// <summary>
    /// Orleans starts a reminder without reading the table when a grain registers it again. It also keeps those of an erased grain until
    /// its next read.
    /// </summary>
    internal sealed class Filter(ReminderPause pause, ProviderClients clients, IOptions<ClusterOptions> cluster) : IIncomingGrainCallFilter
    {
        public Task Invoke(IIncomingGrainCallContext context) =>
            context.InterfaceMethod.DeclaringType == typeof(IRemindable)
            && (pause.IsPaused || clients.Closed.Erased.ContainsGrain(cluster.Value.ServiceId, $"{context.TargetId}"))
                ? Task.CompletedTask
                : context.Invoke();
    }
}
