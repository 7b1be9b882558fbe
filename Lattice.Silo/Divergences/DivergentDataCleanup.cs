using Lattice.Core.Consensus;
using Lattice.Core.Hosting;
using Lattice.Core.Reports;
using Lattice.Core.Threading;
using Lattice.Core.Verification;
using Lattice.Silo.Configuration;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;

namespace Lattice.Silo.Divergences;

/// <summary>
/// Trims the archive of a divergence to <c>[verification] keep_divergence_mb</c> once the node is up to date again. Trims it
/// earlier if the volume is full, because the node needs free space to catch up.
/// </summary>
internal sealed partial class DivergentDataCleanup(
    NodeSettings settings,
    ReplicaHost host,
    BackgroundTimeProvider time,
    ILogger<DivergentDataCleanup> logger
) : BackgroundService
{
    private static readonly TimeSpan Interval = TimeSpan.FromSeconds(2);

    /// <inheritdoc/>
    protected override async Task ExecuteAsync(CancellationToken stoppingToken)
    {
        string data = settings.Storage.DataDirectory;
        if (!Directory.Exists(Path.Combine(data, DivergedDataArchive.FolderName)))
        {
            return;
        }

        while (!MayTrim(host.Status()))
        {
            await Task.Delay(Interval, time, stoppingToken).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            if (stoppingToken.IsCancellationRequested)
            {
                return;
            }
        }

        try
        {
            if (DivergedDataArchive.Trim(data, settings.Verification.KeepDivergenceBytes) is { Dropped: { Count: > 0 } dropped } retained)
            {
                LogDropped(retained.Folder, settings.Verification.KeepDivergenceBytes >> 20, string.Join(", ", dropped));
            }
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            LogNotDropped(data, e.Message);
        }
    }

    /// <summary>
    /// Whether the volume is full or the node is up to date. An up-to-date node votes in every group, and its digests agree with
    /// the other replicas.
    /// </summary>
    private static bool MayTrim(HostStatus status) =>
        status.DiskFull
        || (
            status.Catalog.IsBootstrapped
            && status.Replicas.Count > status.Catalog.Groups.Count(g => status.Catalog.IsOn(g.Id, status.Identity.Node))
            && status.Replicas.All(r =>
                r.Role is RaftRole.Leader or RaftRole.Follower
                && r.Leader != 0
                && r.Verification is VerificationState.Agrees or VerificationState.Off
            )
        );

    [LoggerMessage(
        Level = LogLevel.Information,
        Message = "Trimmed the archived divergence in {Folder} to [verification] keep_divergence_mb = {Limit}. Deleted: {Dropped}"
    )]
    private partial void LogDropped(string folder, long limit, string dropped);

    [LoggerMessage(
        Level = LogLevel.Warning,
        Message = "Could not trim the archived divergence in {Folder} to [verification] keep_divergence_mb: {Reason}"
    )]
    private partial void LogNotDropped(string folder, string reason);
}
