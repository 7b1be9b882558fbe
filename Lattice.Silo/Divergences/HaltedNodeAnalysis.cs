using System.Globalization;
using Lattice.Core.Disk;
using Lattice.Core.Reports;
using Lattice.Silo.Analysis;
using Lattice.Silo.Configuration;
using Microsoft.Extensions.Hosting.Systemd;

namespace Lattice.Silo.Divergences;

/// <summary>
/// Sends the divergence report of a halted node to the language model of <c>[ai]</c>. This runs after all components have
/// stopped, so that a slow model does not delay the halt. The process exits after the answer or the timeout.
/// </summary>
internal static class HaltedNodeAnalysis
{
    private static readonly TimeSpan TimeToSave = TimeSpan.FromSeconds(10);

    /// <summary>Requests the analysis, adds it to the report and prints it. Does nothing if no model is configured.</summary>
    public static async Task AddAsync(NodeSettings settings, TextWriter output, CancellationToken cancellation)
    {
        var disk = new PhysicalDisk();
        if (
            settings.Ai.Provider == AiProvider.None
            || !DivergenceReportFile.TryRead(disk, DivergenceStartGuard.PathOf(settings), out DivergenceReport? report, out _)
        )
        {
            return;
        }

        // The stop timeout of systemd began when the node started to stop, so it has to be extended.
        new SystemdNotifier().Notify(
            new ServiceState(
                string.Create(CultureInfo.InvariantCulture, $"EXTEND_TIMEOUT_USEC={(settings.Ai.Timeout + TimeToSave).TotalMicroseconds:0}")
            )
        );
        var analyst = new DivergenceAnalyst(
            settings.Ai,
            settings.Verification.RedactValues,
            TimeProvider.System,
            Environment.GetEnvironmentVariable
        );
        report = report with { Analysis = await analyst.AnalyzeAsync(report, cancellation).ConfigureAwait(false) };
        await output.WriteAsync(DivergenceReportText.FormatModelAnalysis(report.Analysis)).ConfigureAwait(false);
        Save(disk, settings, report);
    }

    /// <summary>
    /// Adds the analysis to the stored report, unless the divergence was cleared in the meantime. The report's file prevents the
    /// node from starting, so it must not reappear.
    /// </summary>
    private static void Save(PhysicalDisk disk, NodeSettings settings, DivergenceReport report)
    {
        try
        {
            using DataDirectoryLock held = DataDirectoryLock.Acquire(settings.Storage.DataDirectory);
            if (
                DivergenceReportFile.TryRead(disk, DivergenceStartGuard.PathOf(settings), out DivergenceReport? standing, out _)
                && standing.Id == report.Id
            )
            {
                DivergenceReportFile.Write(disk, settings.Storage.DataDirectory, report);
            }
        }
        catch (IOException)
        {
            // Another process uses the directory, or the disk is full. The stored report keeps the rule-based analysis, and the
            // model's answer is already printed.
        }
    }
}
