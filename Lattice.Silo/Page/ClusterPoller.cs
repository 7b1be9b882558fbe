using Lattice.Core.Telemetry;
using Lattice.Grains;
using Lattice.Node.Calls;
using Lattice.Node.Hosting;
using Lattice.Node.Operations;
using Lattice.Node.Peers;
using Lattice.Protocol.Peers;
using Lattice.Silo.Status;

namespace Lattice.Silo.Page;

/// <summary>
/// Collects the cluster's status while viewers have the status page open. It queries all nodes through this one, as <c>lattice
/// status</c> does through any node.
/// </summary>
internal sealed class ClusterPoller
{
    // A healthy node answers within milliseconds, and an unreachable one must not delay the report.
    private static readonly TimeSpan NodeTimeout = TimeSpan.FromMilliseconds(400);

    // The page polls twice a second. Several viewers share a result.
    private static readonly TimeSpan Fresh = TimeSpan.FromMilliseconds(250);

    // Maximum delay of the report. Operations and incidents come from grains, which may have been on a node that was lost.
    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(1);
    private static readonly TimeSpan GrainsTimeout = TimeSpan.FromMilliseconds(200);

    // The first viewer has no former report to fall back on.
    private static readonly TimeSpan FirstTimeout = TimeSpan.FromSeconds(5);

    private static readonly TimeSpan OperationsFresh = TimeSpan.FromSeconds(1);
    private static readonly TimeSpan IncidentsFresh = TimeSpan.FromSeconds(2);

    private readonly NodeInfo _node;
    private readonly IClusterCalls _calls;
    private readonly IOperations _manager;
    private readonly LoadCollector _loads;
    private readonly EventHistory _events;
    private readonly PeerLinks _links;
    private readonly TimeProvider _time;
    private readonly LoadCache _remembered;
    private readonly CachedQuery<SeenCluster> _cluster;
    private readonly CachedQuery<OperationsReport> _operations;
    private readonly CachedQuery<IncidentsReport> _incidents;
    private readonly CachedQuery<TokenUsageReport> _usage;

    public ClusterPoller(
        NodeInfo node,
        IClusterCalls calls,
        IOperations operations,
        LoadCollector loads,
        INodeCredentials credentials,
        EventHistory events,
        PeerLinks links,
        TimeProvider time
    )
    {
        (_node, _calls, _manager, _loads, _time) = (node, calls, operations, loads, time);
        (_events, _links) = (events, links);
        _remembered = new LoadCache(time);
        _cluster = new CachedQuery<SeenCluster>(PollClusterAsync, Fresh, time);
        _operations = new CachedQuery<OperationsReport>(GetOperationsAsync, OperationsFresh, time);
        _incidents = new CachedQuery<IncidentsReport>(GetIncidentsAsync, IncidentsFresh, time);
        _usage = new CachedQuery<TokenUsageReport>(
            async () => credentials.Tokens is null ? null : await calls.GetUsageAsync().ConfigureAwait(false),
            OperationsFresh,
            time
        );
    }

    /// <summary>Returns the report; null: this node is starting or stopping.</summary>
    /// <param name="after">Returns load samples after this time, in milliseconds since 1970; 0: all.</param>
    public async Task<PageReport?> GetReportAsync(long after)
    {
        Task<OperationsReport?> operating = _operations.GetAsync(GrainsTimeout);
        Task<IncidentsReport?> incidentsKnown = _incidents.GetAsync(GrainsTimeout);
        Task<TokenUsageReport?> usage = _usage.GetAsync(GrainsTimeout);
        SeenCluster? seen = await _cluster.GetAsync(Timeout).ConfigureAwait(false)
            ?? await _cluster.GetAsync(FirstTimeout).ConfigureAwait(false);
        if (seen is null)
        {
            return null;
        }

        return new PageReport
        {
            Node = _node.Node,
            At = seen.At,
            SampleMs = (long)LoadHistory.Interval.TotalMilliseconds,
            HistoryMs = (long)LoadHistory.Interval.TotalMilliseconds * LoadHistory.Capacity,
            Majority = MajorityText.Of(seen.View),
            Status = StatusReport.Of(seen.View),
            Loads =
            [
                .. seen
                    .Loads.Where(load => seen.View.Nodes.Any(n => n.Status.Node == load.Node))
                    .Select(load => LoadReport.Of(load, after)),
            ],
            Events = _events.Latest,
            Silences =
            [
                .. from node in seen.View.Nodes
                where !node.Status.Reachable
                let silence = _links.Find(node.Status.Node)?.Silence
                where silence is not null
                select new SilenceReport(node.Status.Node, silence.Since.ToUnixTimeMilliseconds(), silence.Reason),
            ],
            Incidents = await incidentsKnown.ConfigureAwait(false),
            Operations = await operating.ConfigureAwait(false),
            Usage = await usage.ConfigureAwait(false),
        };
    }

    private async Task<SeenCluster?> PollClusterAsync()
    {
        try
        {
            Task<IReadOnlyList<NodeLoad>> loading = _loads.AskAsync(_remembered.LastOf, NodeTimeout);
            ClusterStatus status = await _calls.GetStatusAsync((int)NodeTimeout.TotalMilliseconds).ConfigureAwait(false);
            return new SeenCluster(
                _time.GetUtcNow().ToUnixTimeMilliseconds(),
                ClusterView.Of(status),
                _remembered.Add(await loading.ConfigureAwait(false))
            );
        }
        catch (Exception e) when (UnansweredCall.Is(e) || e is InvalidOperationException)
        {
            // The silo is starting or stopping.
            return null;
        }
    }

    private async Task<OperationsReport?> GetOperationsAsync()
    {
        try
        {
            OperationHistory history = await _manager.ListAsync().ConfigureAwait(false);
            return new OperationsReport(
                [.. history.Operations.OrderBy(o => o.HasEnded).Take(PageReport.MaxOperations).Select(OperationOutput.Of)],
                history.JournalFailure
            );
        }
        catch (Exception e) when (UnansweredCall.Is(e) || e is InvalidOperationException)
        {
            // The grain's node was lost. The page shows that operations are currently unavailable.
            return null;
        }
    }

    private async Task<IncidentsReport?> GetIncidentsAsync()
    {
        try
        {
            IncidentHistory history = await _calls.GetIncidentsAsync().ConfigureAwait(false);
            return IncidentsReport.Of(
                history with
                {
                    Incidents = [.. history.Incidents.OrderByDescending(i => i.IsOpen).Take(PageReport.MaxIncidents)],
                }
            );
        }
        catch (Exception e) when (UnansweredCall.Is(e) || e is InvalidOperationException)
        {
            // As for operations.
            return null;
        }
    }

    private sealed record SeenCluster(long At, ClusterView View, IReadOnlyList<NodeLoad> Loads);
}
