using Lattice.Core.Catalog;
using Lattice.Core.Hosting;
using Lattice.Core.Threading;
using Lattice.Embedded.Configuration;
using Lattice.Silo.Configuration;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;

namespace Lattice.Embedded.Hosting;

/// <summary>
/// Logs a warning at the start for each setting that has no effect because the cluster was bootstrapped with another value.
/// </summary>
internal sealed partial class BootstrapSettingsCheck(
    NodeSettings settings,
    ReplicaHost host,
    BackgroundTimeProvider time,
    ILogger<BootstrapSettingsCheck> logger
) : BackgroundService
{
    private static readonly TimeSpan Interval = TimeSpan.FromSeconds(1);

    /// <inheritdoc/>
    protected override async Task ExecuteAsync(CancellationToken stoppingToken)
    {
        while (!host.Catalog.IsBootstrapped)
        {
            await Task.Delay(Interval, time, stoppingToken).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            if (stoppingToken.IsCancellationRequested)
            {
                return;
            }
        }

        foreach (string warning in BootstrapSettings.Ineffective(settings, host.Catalog))
        {
            LogIneffective(settings.File, warning);
        }

        // Of these settings, only the number of replicas changes later.
        for (int written = -1; !stoppingToken.IsCancellationRequested; )
        {
            if (host.Catalog is var catalog && catalog.Replicas != written)
            {
                written = catalog.Replicas;
                WriteLayout(catalog);
            }

            await Task.Delay(5 * Interval, time, stoppingToken).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }
    }

    private void WriteLayout(SystemCatalog catalog)
    {
        try
        {
            ClusterLayoutFile.Write(settings, catalog);
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            LogNotWritten(e.Message);
        }
    }

    [LoggerMessage(Level = LogLevel.Warning, Message = "{File}: {Warning}")]
    private partial void LogIneffective(string file, string warning);

    [LoggerMessage(
        Level = LogLevel.Information,
        Message = "'lattice config validate' cannot compare the configuration with the cluster: {Reason}"
    )]
    private partial void LogNotWritten(string reason);
}
