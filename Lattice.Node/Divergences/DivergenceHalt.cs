using System.Globalization;
using Lattice.Core.Consensus;
using Lattice.Core.Divergences;
using Lattice.Core.Hosting;
using Lattice.Core.Investigation;
using Lattice.Core.Replication;
using Lattice.Core.Reports;
using Lattice.Core.Tracing;
using Lattice.Node.Hosting;
using Lattice.Node.Peers;
using Lattice.Node.Telemetry;
using Lattice.Protocol.Peers;
using Lattice.Protocol.Threading;
using Microsoft.Extensions.Logging;

namespace Lattice.Node.Divergences;

/// <summary>
/// Handles a divergence of this node after the replica has fenced itself. It notifies the other nodes, collects evidence, and
/// writes and logs a report. The node stops afterwards, so every step has a short timeout. If the replicas differ without a
/// majority, the node reports this in the same way but keeps running.
/// </summary>
internal sealed partial class DivergenceHalt(
    NodeInfo node,
    ReplicaHost host,
    MemberDirectory members,
    PeerDirectory peers,
    TraceCollector traces,
    DivergenceInvestigation investigation,
    TimeProvider time,
    ILogger<DivergenceHalt> logger
)
{
    private static readonly TimeSpan PeerTimeout = TimeSpan.FromMilliseconds(500);

    // Enough to explain the divergence. 'lattice admin trace' shows all events that the nodes have in memory.
    private const int EventsInReport = 500;

    /// <summary>
    /// Logs the divergence and writes a first report immediately, and the full report after the other nodes have answered.
    /// </summary>
    public async Task ExplainAsync(Divergence divergence)
    {
        LogDetected(Where(divergence), divergence.Message);
        Announce(divergence);
        try
        {
            // The process may end before the other nodes answer. The first report prevents a restart in that case, too.
            Reporter.Save(Build(divergence, new MergedTrace([])));
            DivergenceReport report = await ReportAsync(divergence).ConfigureAwait(false);
            Reporter.WriteMark(report);
            await AnnounceAsync(report).ConfigureAwait(false);
        }
        catch (Exception e)
        {
            // The node stops regardless.
            LogNotExplained(e);
        }
    }

    /// <summary>
    /// Reports a difference without a majority. No node serves the group until an operator decides, and this node keeps running.
    /// </summary>
    public async Task ExplainUndecidedAsync(Divergence divergence)
    {
        LogUndecided(Where(divergence), divergence.Message);
        try
        {
            Reporter.WriteUndecided(await ReportAsync(divergence).ConfigureAwait(false));
        }
        catch (Exception e)
        {
            // The operator can decide without a report.
            LogNotExplained(e);
        }
    }

    private static string Where(Divergence divergence) =>
        divergence.Group is { } group ? string.Create(CultureInfo.InvariantCulture, $"group {group}") : "the node's files";

    private DivergenceReporter Reporter => new(node, host.Disk, time, logger);

    private async Task<DivergenceReport> ReportAsync(Divergence divergence)
    {
        Divergence known = await investigation.InvestigateAsync(divergence).ConfigureAwait(false);
        return Build(known, await CollectTraceAsync(divergence.Group).ConfigureAwait(false));
    }

    private DivergenceReport Build(Divergence divergence, MergedTrace trace)
    {
        HostStatus status = host.Status();
        ReplicaStatus? replica = status.Replicas.FirstOrDefault(r => r.Group == divergence.Group);
        var standing = new ReplicaStanding(replica?.Role ?? RaftRole.Follower, replica?.Term ?? 0, replica?.Applied.Index ?? 0);
        return Reporter.Build(status.Identity.Incarnation, standing, divergence, trace);
    }

    /// <summary>
    /// Sends a summary of the report to the other nodes for the incident history. Does not wait for slow nodes: one recipient is
    /// enough.
    /// </summary>
    private async Task AnnounceAsync(DivergenceReport report)
    {
        DivergenceAnalysis? cause = report.Analysis?.Rules;
        var halt = new Incident
        {
            Id = report.Id,
            At = report.When,
            Group = report.Group ?? 0,
            Kind = IncidentKind.Halt,
            Nodes = [node.Node],
            Index = report.Index,
            Check = ClearedDivergence.ToKebabCase(report.Detection.Kind.ToString()),
            Message = report.Detection.Message,
            Class = cause is null ? "" : ClearedDivergence.ToKebabCase(cause.Class.ToString()),
            RootCause = cause?.RootCause ?? "",
            Confidence = cause?.Confidence ?? 0,
            Report = new DivergenceMark(node.Settings, host.Disk).ReportPath,
            ProcessStartedAt = host.OpenedAt,
        };
        try
        {
            Task[] told =
            [
                .. members
                    .Members()
                    .Where(id => id != node.Node)
                    .Select(peers.Find)
                    .OfType<IReplicaCalls>()
                    .Select(service => service.PeerHalted(halt).AsTask()),
            ];
            await Task.WhenAll(told).WaitAsync(PeerTimeout, time).ConfigureAwait(false);
        }
        catch (Exception e) when (UnansweredCall.Is(e))
        {
            LogNotAnnounced(e.Message);
        }
    }

    private async Task<MergedTrace> CollectTraceAsync(uint? group)
    {
        IReadOnlyDictionary<int, NodeTrace?> answers = await traces
            .AskAsync([.. members.Members()], group, EventsInReport, PeerTimeout)
            .ConfigureAwait(false);
        return TraceCollector.Join(answers.Values, EventsInReport);
    }

    /// <summary>Notifies the other nodes, which elect new leaders immediately and count the divergence in their metrics.</summary>
    private void Announce(Divergence divergence)
    {
        foreach (int peer in members.Members().Where(id => id != node.Node))
        {
            TaskWaits.Observe(
                peers.Find(peer)?.PeerDiverged(node.Node, divergence.Group ?? TraceEvent.NodeLevel, divergence.Message).AsTask()
            );
        }
    }

    [LoggerMessage(
        Level = LogLevel.Critical,
        Message = "STATE DIVERGENCE DETECTED in {Where}: {What} The node no longer serves or writes the affected data, and "
            + "stops. The analysis follows"
    )]
    private partial void LogDetected(string where, string what);

    [LoggerMessage(Level = LogLevel.Error, Message = "The divergence report is incomplete")]
    private partial void LogNotExplained(Exception reason);

    [LoggerMessage(
        Level = LogLevel.Critical,
        Message = "STATE DIVERGENCE DETECTED in {Where}: {What} No majority of the replicas agrees, so no node serves reads or "
            + "writes of this group until an operator decides. The analysis follows"
    )]
    private partial void LogUndecided(string where, string what);

    [LoggerMessage(
        Level = LogLevel.Warning,
        Message = "Not all nodes received the divergence report, which is in this node's data directory: {Reason}"
    )]
    private partial void LogNotAnnounced(string reason);
}
