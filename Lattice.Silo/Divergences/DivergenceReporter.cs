using System.Globalization;
using System.Reflection;
using Lattice.Core.Disk;
using Lattice.Core.Divergences;
using Lattice.Core.Reports;
using Lattice.Core.Tracing;
using Lattice.Node.Status;
using Lattice.Silo.Analysis;
using Lattice.Silo.Configuration;
using Microsoft.Extensions.Logging;

namespace Lattice.Silo.Divergences;

/// <summary>Writes and logs the report of a divergence.</summary>
internal sealed partial class DivergenceReporter(NodeSettings settings, TimeProvider time, ILogger logger)
{
    /// <summary>Builds the report with the rule-based analysis. A language model is called only after the node has stopped.</summary>
    public DivergenceReport Build(ulong incarnation, ReplicaStanding standing, Divergence divergence, MergedTrace trace)
    {
        var origin = new ReportOrigin(
            Version,
            NodeDescription.Build,
            settings.Cluster.Name,
            settings.Node,
            incarnation,
            time.GetUtcNow(),
            settings.Verification.RedactValues
        );
        DivergenceReport report = DivergenceReportBuilder.Build(origin, standing, divergence) with
        {
            Machine = MachineFacts.Read(),
            Trace = [.. trace.Events.Select(Event)],
        };
        return report with { Analysis = new ReportedAnalysis { Rules = RuleBasedAnalyzer.Analyze(report) } };
    }

    /// <summary>Writes and logs the report. Its file prevents the node from starting.</summary>
    public void WriteMark(DivergenceReport report)
    {
        Save(report);
        LogLines(report, DivergenceStartGuard.PathOf(settings));
    }

    /// <summary>Writes the report. Its file prevents the node from starting.</summary>
    public void Save(DivergenceReport report) => Write(report, settings.Storage.DataDirectory, DivergenceReportFile.FileName);

    /// <summary>Writes and logs the report of a difference without a majority. Its file does not prevent a start.</summary>
    public void WriteUndecided(DivergenceReport report)
    {
        string directory = Path.Combine(settings.Storage.DataDirectory, DivergedDataArchive.FolderName);
        string name = string.Create(CultureInfo.InvariantCulture, $"no-majority-group-{report.Group}.json");
        Write(report, directory, name);
        LogLines(report, Path.Combine(directory, name));
    }

    private static string Version =>
        typeof(DivergenceReporter).Assembly.GetCustomAttribute<AssemblyInformationalVersionAttribute>()!.InformationalVersion;

    private static ReportedEvent Event(TraceEvent traceEvent) =>
        new()
        {
            Lamport = traceEvent.Lamport,
            Node = traceEvent.Node,
            Time = traceEvent.Time,
            Group = traceEvent.Group == TraceEvent.NodeLevel ? null : traceEvent.Group,
            Kind = traceEvent.Kind.ToString(),
            Text = MergedTrace.Sentence(traceEvent),
            Index = traceEvent.Index == 0 ? null : traceEvent.Index,
            Term = traceEvent.Term == 0 ? null : traceEvent.Term,
        };

    private void Write(DivergenceReport report, string directory, string name)
    {
        string path = Path.Combine(directory, name);
        try
        {
            var disk = new PhysicalDisk();
            disk.CreateDirectory(directory);
            DivergenceReportFile.Write(disk, directory, report, name);
        }
        catch (Exception e) when (e is IOException or DiskFullException or DiskFailedException or UnauthorizedAccessException)
        {
            LogNotWritten(path, e.Message);
        }
    }

    private void LogLines(DivergenceReport report, string path)
    {
        LogReport(path);
        foreach (string line in DivergenceReportText.Format(report).TrimEnd('\n').Split('\n'))
        {
            LogAnalysis(line);
        }
    }

    [LoggerMessage(Level = LogLevel.Critical, Message = "STATE DIVERGENCE DETECTED: the report is {Path}")]
    private partial void LogReport(string path);

    [LoggerMessage(Level = LogLevel.Critical, Message = "{Line}")]
    private partial void LogAnalysis(string line);

    [LoggerMessage(Level = LogLevel.Critical, Message = "The divergence report {Path} could not be written: {Reason}")]
    private partial void LogNotWritten(string path, string reason);
}
