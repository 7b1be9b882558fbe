using Lattice.Core.Threading;
using Lattice.Protocol.Threading;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;

namespace Lattice.Node.Hosting;

/// <summary>
/// Background service that runs at a fixed interval. Failures are logged and do not stop it, because an unhandled exception would
/// shut the host down.
/// </summary>
public abstract partial class PeriodicService(TimeSpan interval, BackgroundTimeProvider time, ILogger logger) : BackgroundService
{
    protected abstract Task RunOnceAsync(CancellationToken stopping);

    /// <inheritdoc/>
    protected sealed override Task ExecuteAsync(CancellationToken stoppingToken) =>
        Repeat.EveryAsync(interval, TryRunAsync, time, stoppingToken);

    private async Task TryRunAsync(CancellationToken stopping)
    {
        try
        {
            await RunOnceAsync(stopping).ConfigureAwait(false);
        }
        catch (Exception e) when (!stopping.IsCancellationRequested)
        {
            LogFailed(e, GetType().Name, interval.TotalSeconds);
        }
    }

    [LoggerMessage(Level = LogLevel.Error, Message = "{Service} failed unexpectedly. The node continues and retries in {Seconds} s")]
    private partial void LogFailed(Exception failure, string service, double seconds);
}
