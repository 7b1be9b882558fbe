using Lattice.Core.Consensus;
using Lattice.Core.Hosting;
using Lattice.Core.Reports;
using Lattice.Core.Threading;
using Lattice.Core.Verification;
using Lattice.Node.Divergences;
using Lattice.Node.Hosting;
using Lattice.Node.Operations;
using Lattice.Node.Verifiers;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;

namespace Lattice.Node.LifeCycle;

/// <summary>After a start and after each rebuild, reports a cleared divergence to the cluster, and trims its data.</summary>
internal sealed partial class DivergenceFollowUp(
    NodeInfo node,
    NodeLifeCycle lifeCycle,
    ReplicaHost host,
    AuditTrail audit,
    HaltNotices halts,
    BackgroundTimeProvider time,
    ILogger<DivergenceFollowUp> logger
) : BackgroundService
{
    private static readonly TimeSpan Interval = TimeSpan.FromSeconds(2);

    /// <inheritdoc/>
    protected override async Task ExecuteAsync(CancellationToken stoppingToken)
    {
        while (!stoppingToken.IsCancellationRequested)
        {
            Task nextRebuild = lifeCycle.NextRebuild;
            await Task.WhenAll(TryAsync(ReportAsync), TryAsync(() => TrimAsync(stoppingToken))).ConfigureAwait(false);
            await nextRebuild.WaitAsync(stoppingToken).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }
    }

    /// <summary>An up-to-date node votes in every group, and its digests agree with the other replicas.</summary>
    private static bool IsUpToDate(HostStatus status) =>
        status.Catalog.IsBootstrapped
        && status.Replicas.Count > status.Catalog.Groups.Count(g => status.Catalog.IsOn(g.Id, status.Identity.Node))
        && status.Replicas.All(r =>
            r.Role is RaftRole.Leader or RaftRole.Follower
            && r.Leader != 0
            && r.Verification is VerificationState.Agrees or VerificationState.Off
        );

    private async Task TryAsync(Func<Task> step)
    {
        try
        {
            await step().ConfigureAwait(false);
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            LogFailed(node.DataDirectory, e.Message);
        }
    }

    private async Task ReportAsync()
    {
        if (ClearedDivergence.Read(host.Disk, node.DataDirectory) is not { } cleared)
        {
            return;
        }

        LogCleared(cleared.Id, cleared.Who, cleared.At);

        // After a restore, the report is in the node's former data instead.
        string? report = new DivergedData(host.Disk, node.DataDirectory).FindReport();
        halts.Add((cleared with { Report = report ?? cleared.Report }).ToIncident(node.Node));
        var action = new AuditEvent(
            cleared.At,
            cleared.Who,
            $"clear-divergence {node.Node}",
            "done",
            $"{cleared.Id}: {cleared.Message}",
            Guid.Empty
        );

        // If the audit log is unavailable, the file stays for the next start.
        if (await audit.NoteAsync(action).ConfigureAwait(false))
        {
            ClearedDivergence.Remove(host.Disk, node.DataDirectory);
        }
    }

    private async Task TrimAsync(CancellationToken stopping)
    {
        if (!host.Disk.Directories.Exists(Path.Combine(node.DataDirectory, DivergedData.FolderName)))
        {
            return;
        }

        while (!MayTrim())
        {
            await Task.Delay(Interval, time, stopping).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            if (stopping.IsCancellationRequested)
            {
                return;
            }
        }

        long mostBytes = node.Settings.Verification.KeepDivergenceBytes;
        if (new DivergedData(host.Disk, node.DataDirectory).Trim(mostBytes) is { Dropped.Count: > 0 } retained)
        {
            LogDropped(retained.Folder, mostBytes >> 20, string.Join(", ", retained.Dropped));
        }
    }

    // On a full volume, the node needs the space to catch up.
    private bool MayTrim()
    {
        HostStatus status = host.Status();
        return lifeCycle.Phase == NodePhase.Serving && (status.DiskFull || IsUpToDate(status));
    }

    [LoggerMessage(
        Level = LogLevel.Warning,
        Message = "The divergence {Id} of this node was cleared by {Who} at {At:u}. The node copies all data from the other nodes"
    )]
    private partial void LogCleared(string id, string who, DateTimeOffset at);

    [LoggerMessage(
        Level = LogLevel.Information,
        Message = "Trimmed the data of the divergence in {Folder} to [verification] keep_divergence_mb = {Limit}. Deleted: {Dropped}"
    )]
    private partial void LogDropped(string folder, long limit, string dropped);

    [LoggerMessage(
        Level = LogLevel.Warning,
        Message = "Could not report the last divergence, or trim its data in {Folder}. The next start tries again: {Reason}"
    )]
    private partial void LogFailed(string folder, string reason);
}
