using Lattice.Core.Telemetry;
using Lattice.Node.Hosting;
using Microsoft.Extensions.Hosting;

namespace Lattice.Node.Telemetry;

/// <summary>Records a sample of the node's load at fixed intervals.</summary>
internal sealed class LoadSampler(LoadHistory history, TimeProvider time) : BackgroundService
{
    /// <inheritdoc/>
    protected override async Task ExecuteAsync(CancellationToken stoppingToken)
    {
        try
        {
            // Aligned to the interval, so that all nodes take their samples at about the same time.
            long step = (long)LoadHistory.Interval.TotalMilliseconds;
            await Task.Delay(TimeSpan.FromMilliseconds(step - (time.GetUtcNow().ToUnixTimeMilliseconds() % step)), time, stoppingToken)
                .ConfigureAwait(false);
            history.Sample();
            using PeriodicTimer timer = ServiceTimer.Start(LoadHistory.Interval, time);
            while (await timer.WaitForNextTickAsync(stoppingToken).ConfigureAwait(false))
            {
                history.Sample();
            }
        }
        catch (OperationCanceledException) when (stoppingToken.IsCancellationRequested)
        {
            // The node is shutting down.
        }
    }
}
