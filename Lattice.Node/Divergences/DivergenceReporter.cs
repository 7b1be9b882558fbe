using System.Globalization;
using Lattice.Core.Consensus;
using Lattice.Core.Disk;
using Lattice.Core.Divergences;
using Lattice.Core.Reports;
using Lattice.Core.Startup;
using Lattice.Core.Tracing;
using Lattice.Node.Hosting;
using Lattice.Node.Status;
using Microsoft.Extensions.Logging;

namespace Lattice.Node.Divergences;

/// <summary>Writes and logs the report of a divergence.</summary>
internal sealed partial class DivergenceReporter(NodeInfo node, IDisk disk, TimeProvider time, ILogger logger)
{
    /// <summary>Builds the report with the rule-based analysis. A language model is called only after the node has stopped.</summary>
    public DivergenceReport Build(ulong incarnation, ReplicaStanding standing, Divergence divergence, MergedTrace trace)
    {
        var origin = new ReportOrigin(
            node.Version,
            NodeDescription.Build,
            node.ClusterName,
            node.Node,
            incarnation,
            time.GetUtcNow(),
            node.Settings.Verification.RedactValues
        );
        DivergenceReport report = DivergenceReportBuilder.Build(origin, standing, divergence) with
        {
            Machine = node.ReadMachine(),
            Trace = [.. trace.Events.Select(Event)],
        };
        DivergenceAnalysis analysis = RuleBasedAnalyzer.Analyze(report);
        if (report.Verdict != DivergenceVerdict.NoMajority && new RecoverySteps(node.Settings, disk, time).ForReport() is { } steps)
        {
            analysis = analysis with { NextSteps = steps };
        }

        return report with
        {
            Analysis = new ReportedAnalysis { Rules = analysis },
        };
    }

    /// <summary>Writes and logs the report. Its file prevents the node from starting.</summary>
    public void WriteMark(DivergenceReport report)
    {
        Save(report);
        LogLines(report, new DivergenceMark(node.Settings, disk).ReportPath);
    }

    /// <summary>Writes the report. Its file prevents the node from starting.</summary>
    public void Save(DivergenceReport report) => Write(report, node.DataDirectory, DivergenceReportFile.FileName);

    /// <summary>Writes and logs the report of a difference without a majority. Its file does not prevent a start.</summary>
    public void WriteUndecided(DivergenceReport report)
    {
        string directory = Path.Combine(node.DataDirectory, DivergedData.FolderName);
        string name = string.Create(CultureInfo.InvariantCulture, $"no-majority-group-{report.Group}.json");
        Write(report, directory, name);
        LogLines(report, Path.Combine(directory, name));
    }

    /// <summary>Reports a divergence that is found before Raft starts, and therefore without evidence from other nodes.</summary>
    public void ReportAtStart(Divergence divergence)
    {
        ulong incarnation = NodeIdentity.Load(disk, node.DataDirectory)?.Incarnation ?? 0;
        divergence = divergence with { Phase = DivergencePhase.Boot, Nodes = [NodeDescription.Of(node, limits: null, time.GetUtcNow())] };
        var standing = new ReplicaStanding(RaftRole.Follower, divergence.Entry.Term, divergence.Entry.Index);
        WriteMark(Build(incarnation, standing, divergence, new MergedTrace([])));
    }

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
        foreach (string line in DivergenceReportText.Format(report.WithoutKeys()).TrimEnd('\n').Split('\n'))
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
