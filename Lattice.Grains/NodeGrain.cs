using Lattice.Core.Catalog;
using Lattice.Core.Hosting;
using Lattice.Core.Tracing;
using Lattice.Grains.Access;
using Lattice.Grains.Placement;
using Lattice.Grains.Verification;
using Orleans.Concurrency;

namespace Lattice.Grains;

[StatelessWorker]
[Reentrant]
[LocalLookup]
public sealed class NodeGrain(
    NodeInfo info,
    ReplicaHost host,
    NodeStatusSource own,
    PeerDirectory peers,
    MemberDirectory members,
    TopologySource topology,
    StatusCollector statuses,
    TraceCollector traces,
    IncidentCollector incidents
) : Grain, INodeGrain
{
    /// <inheritdoc/>
    public ValueTask<int> Id() => ValueTask.FromResult(info.Node);

    /// <inheritdoc/>
    public async ValueTask<ClusterStatus> Status(int timeoutMs)
    {
        SystemCatalog catalog = host.Catalog;
        var timeout = TimeSpan.FromMilliseconds(Math.Clamp(timeoutMs, 1, 5000));
        SortedSet<int> expected = members.Expected();

        // Includes running nodes that were removed or never added. Terminated silos may be listed for a while.
        NodeStatus[] nodes = await Task.WhenAll(
            expected.Union(peers.Known.Select(known => known.Node)).Order().Select(node => statuses.AskAsync(node, timeout))
        );
        return new ClusterStatus
        {
            Name = info.ClusterName,
            ClusterId = catalog.ClusterId,
            AnsweredBy = info.Node,
            Placement = own.GetPlacement(),
            Nodes = [.. nodes.Where(n => n.Reachable || expected.Contains(n.Node))],
        };
    }

    /// <inheritdoc/>
    public ValueTask<ClusterTopology> Topology() => ValueTask.FromResult(topology.Get(isCurrent: false));

    /// <inheritdoc/>
    public async ValueTask<TraceStory> Trace(int node, uint? group, int last, int timeoutMs)
    {
        IReadOnlyCollection<int> asked = node == 0 ? members.Members() : [node];
        var timeout = TimeSpan.FromMilliseconds(Math.Clamp(timeoutMs, 1, 5000));
        IReadOnlyDictionary<int, NodeTrace?> answers = await traces.AskAsync(asked, group, last, timeout);
        MergedTrace trace = TraceCollector.Join(answers.Values, Math.Clamp(last, 1, NodeTraceSource.MaxEvents));
        return new TraceStory
        {
            Name = info.ClusterName,
            Nodes = [.. answers.Select(a => new TracedNode(a.Key, a.Value is not null, a.Value?.Recorded ?? 0))],
            Events = [.. trace.Events.Select(Line)],
        };
    }

    /// <inheritdoc/>
    public async ValueTask<bool> Stop(int node)
    {
        if (peers.Find(node) is not { } service)
        {
            return false;
        }

        try
        {
            await service.Shutdown();
            return true;
        }
        catch (Exception e) when (UnansweredCall.Is(e))
        {
            // An unreachable node is a valid result, not an error of this node.
            return false;
        }
    }

    /// <inheritdoc/>
    public async ValueTask<DrillReply> Drill(int node, string kind, uint group, string who)
    {
        if (peers.Find(node) is not { } service)
        {
            return Unreachable(node);
        }

        try
        {
            return await service.Drill(kind, group, CallerContext.Describe(who));
        }
        catch (Exception e) when (UnansweredCall.Is(e))
        {
            return Unreachable(node);
        }
    }

    /// <inheritdoc/>
    public async ValueTask<VerifyProgress> Verify(int node, bool begin)
    {
        try
        {
            if (peers.Find(node) is { } service)
            {
                return await service.Verify(begin);
            }
        }
        catch (Exception e) when (UnansweredCall.Is(e))
        {
            // Handled below, like a missing service.
        }

        return new VerifyProgress { Failure = $"Node {node} does not respond: see 'lattice status {node}'." };
    }

    /// <inheritdoc/>
    public async ValueTask<IncidentHistory> Incidents() => await incidents.AskAsync();

    /// <inheritdoc/>
    public ValueTask<BackupTicket> BackupOpen(int node, Guid id, string who) =>
        peers.Find(node) is { } service
            ? service.BackupOpen(id, CallerContext.Describe(who))
            : ValueTask.FromResult(
                new BackupTicket
                {
                    Refusal =
                        $"Node {node} cannot be reached from node {info.Node}: it is not running, or not in this cluster "
                        + "('lattice status'). Use 'lattice backup --cluster FILE', which reads the running nodes.",
                }
            );

    /// <inheritdoc/>
    public ValueTask<BackupTicket> BackupOpenGroups(int node, Guid id, string who, uint[] groups) =>
        peers.Find(node) is { } service
            ? service.BackupOpenGroups(id, CallerContext.Describe(who), groups)
            : ValueTask.FromResult(new BackupTicket { Refusal = $"Node {node} has become unreachable. Repeat the command." });

    /// <inheritdoc/>
    public ValueTask<BackupPart> BackupRead(int node, Guid id, long number) =>
        peers.Find(node) is { } service
            ? service.BackupRead(id, number)
            : ValueTask.FromResult(new BackupPart([], IsLast: true, $"Node {node} has become unreachable."));

    /// <inheritdoc/>
    public ValueTask BackupClose(int node, Guid id, bool isWhole) =>
        peers.Find(node) is { } service ? service.BackupClose(id, isWhole) : ValueTask.CompletedTask;

    private static DrillReply Unreachable(int node) =>
        new(false, $"Node {node} did not respond, so it is unknown whether the fault was injected: see 'lattice status {node}'.");

    private static TraceLine Line(TraceEvent traceEvent) =>
        new()
        {
            Lamport = traceEvent.Lamport,
            Time = traceEvent.Time,
            Node = traceEvent.Node,
            Group = traceEvent.Group == TraceEvent.NodeLevel ? null : traceEvent.Group,
            Kind = traceEvent.Kind.ToString(),
            Peer = traceEvent.Peer,
            Term = traceEvent.Term,
            Index = traceEvent.Index,
            Text = MergedTrace.Sentence(traceEvent),
        };
}
