using System.Globalization;
using Lattice.Core.Disk;
using Lattice.Core.Reports;
using Lattice.Node.Divergences;
using Lattice.Node.Hosting;
using Lattice.Silo.Configuration;
using Microsoft.Extensions.Hosting.Systemd;

namespace Lattice.Silo.Analysis;

/// <summary>
/// Sends the divergence report of a halted node to the language model of <c>[ai]</c>, adds the answer to the report and prints it. This
/// runs after the replicas have stopped, so that a slow model does not delay the halt. It does nothing if no model is configured.
/// </summary>
internal sealed class HaltedNodeAnalysis(NodeSettings settings, TextWriter output) : IRebuildParticipant
{
    private static readonly TimeSpan TimeToSave = TimeSpan.FromSeconds(10);

    private readonly PhysicalDisk _disk = new();

    private DivergenceMark Mark => new(settings, _disk);

    /// <summary>For a node that has stopped. Its process exits after the answer or the timeout.</summary>
    public Task AddAsync(CancellationToken cancellation) => AddAsync(needsLock: true, cancellation);

    public Task AfterCloseAsync(CancellationToken stopping) => AddAsync(needsLock: false, stopping);

    private async Task AddAsync(bool needsLock, CancellationToken cancellation)
    {
        if (settings.Ai.Provider == AiProvider.None || Mark.Read() is not { } report)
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
        output.Write(DivergenceReportText.FormatModelAnalysis(report.Analysis));
        Save(report, needsLock);
    }

    /// <summary>
    /// Adds the analysis to the stored report, unless the divergence was cleared in the meantime. The report's file prevents the
    /// node from starting, so it must not reappear.
    /// </summary>
    private void Save(DivergenceReport report, bool needsLock)
    {
        try
        {
            using IDirectoryLock? held = needsLock ? _disk.Directories.Lock(settings.Storage.DataDirectory) : null;
            if (Mark.Read()?.Id == report.Id)
            {
                DivergenceReportFile.Write(_disk, settings.Storage.DataDirectory, report);
            }
        }
        catch (IOException)
        {
            // Another process uses the directory, or the disk is full. The stored report keeps the rule-based analysis, and the
            // model's answer is already printed.
        }
    }
}
