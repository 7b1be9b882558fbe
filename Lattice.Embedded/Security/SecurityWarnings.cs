using Lattice.Embedded.Configuration;
using Lattice.Grains.Access;
using Lattice.Node.Hosting;
using Lattice.Protocol.Threading;
using Lattice.Silo.Configuration;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;

namespace Lattice.Embedded.Security;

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
    protected override Task ExecuteAsync(CancellationToken stoppingToken)
    {
        foreach (string warning in SecurityRules.Warnings(settings))
        {
            LogOpen(settings.File, warning);
        }

        WarnOfExpiries();
        return Repeat.EveryAsync(Interval, WarnOfExpiries, time, stoppingToken);
    }

    private void WarnOfExpiries()
    {
        foreach (ExpiringCredential credential in credentials.Expiring)
        {
            LogExpiring(CredentialExpiry.Describe(credential, time.GetUtcNow()));
        }
    }

    [LoggerMessage(Level = LogLevel.Warning, Message = "{File}: {Warning}")]
    private partial void LogOpen(string file, string warning);

    [LoggerMessage(Level = LogLevel.Warning, Message = "{Notice}")]
    private partial void LogExpiring(string notice);
}
