using Lattice.Grains.Access;
using Lattice.Node.Hosting;
using Lattice.Silo.Configuration;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;

namespace Lattice.Silo.Security;

/// <summary>Logs warnings about insecure settings at each start, and about expiring certificates and tokens once a day.</summary>
internal sealed partial class SecurityWarnings(
    NodeSettings settings,
    INodeCredentials credentials,
    TimeProvider time,
    ILogger<SecurityWarnings> logger
) : BackgroundService
{
    private static readonly TimeSpan Interval = TimeSpan.FromDays(1);

    /// <inheritdoc/>
    protected override async Task ExecuteAsync(CancellationToken stoppingToken)
    {
        foreach (string warning in SecurityRules.Warnings(settings))
        {
            LogOpen(settings.File, OptionNames.Translate(settings, warning));
        }

        using var timer = new PeriodicTimer(Interval, time);
        try
        {
            do
            {
                foreach (ExpiringCredential credential in credentials.Expiring)
                {
                    LogExpiring(CredentialExpiry.Describe(credential, time.GetUtcNow()));
                }
            } while (await timer.WaitForNextTickAsync(stoppingToken).ConfigureAwait(false));
        }
        catch (OperationCanceledException) when (stoppingToken.IsCancellationRequested)
        {
            // The node stops.
        }
    }

    [LoggerMessage(Level = LogLevel.Warning, Message = "{File}: {Warning}")]
    private partial void LogOpen(string file, string warning);

    [LoggerMessage(Level = LogLevel.Warning, Message = "{Notice}")]
    private partial void LogExpiring(string notice);
}
