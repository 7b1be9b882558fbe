using Lattice.Core.Telemetry;
using Lattice.Protocol.Threading;
using Microsoft.Extensions.Hosting;

namespace Lattice.Node.Telemetry;

/// <summary>Records a sample of the node's load at fixed intervals.</summary>
internal sealed class LoadSampler(LoadHistory history, TimeProvider time) : BackgroundService
{
    /// <inheritdoc/>
    protected override async Task ExecuteAsync(CancellationToken stoppingToken)
    {
        // Aligned to the interval, so that all nodes take their samples at about the same time.
        long step = (long)LoadHistory.Interval.TotalMilliseconds;
        var untilFirst = TimeSpan.FromMilliseconds(step - (time.GetUtcNow().ToUnixTimeMilliseconds() % step));
        await Task.Delay(untilFirst, time, stoppingToken).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        if (!stoppingToken.IsCancellationRequested)
        {
            history.Sample();
            await Repeat.EveryAsync(LoadHistory.Interval, history.Sample, time, stoppingToken).ConfigureAwait(false);
        }
    }
}
