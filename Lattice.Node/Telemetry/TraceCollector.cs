using Lattice.Core.Tracing;
using Lattice.Node.Hosting;
using Lattice.Node.Peers;
using Lattice.Protocol.Peers;

namespace Lattice.Node.Telemetry;

/// <summary>Collects the recorded events of nodes.</summary>
internal sealed class TraceCollector(NodeInfo info, NodeTraceSource own, PeerDirectory peers, MemberDirectory members)
{
    /// <summary>Queries the nodes in parallel.</summary>
    /// <param name="nodes">Ids of the nodes.</param>
    /// <param name="group">Only events of this group and of the nodes as a whole; null for all groups.</param>
    /// <param name="last">Number of events from each node, the newest ones.</param>
    /// <param name="timeout">Timeout for each node.</param>
    /// <returns>The trace of each node; null if it did not respond.</returns>
    public async Task<IReadOnlyDictionary<int, NodeTrace?>> AskAsync(
        IReadOnlyCollection<int> nodes,
        uint? group,
        int last,
        TimeSpan timeout
    )
    {
        NodeTrace?[] answers = await Task.WhenAll(nodes.Select(node => OfAsync(node, group, last, timeout))).ConfigureAwait(false);
        return new SortedDictionary<int, NodeTrace?>(nodes.Zip(answers).ToDictionary(a => a.First, a => a.Second));
    }

    /// <summary>Merges traces in causal order and keeps the newest events.</summary>
    public static MergedTrace Join(IEnumerable<NodeTrace?> traces, int last) =>
        MergedTrace.Join(traces.OfType<NodeTrace>().Select(NodeTraceSource.EventsOf), last);

    /// <summary>Returns the merged events of one node, or of all members for 0.</summary>
    public async Task<TraceStory> GetStoryAsync(int node, uint? group, int last, int timeoutMs)
    {
        IReadOnlyCollection<int> asked = node == 0 ? members.Members() : [node];
        var timeout = TimeSpan.FromMilliseconds(Math.Clamp(timeoutMs, 1, 5000));
        IReadOnlyDictionary<int, NodeTrace?> answers = await AskAsync(asked, group, last, timeout);
        MergedTrace trace = Join(answers.Values, Math.Clamp(last, 1, NodeTraceSource.MaxEvents));
        return new TraceStory
        {
            Name = info.ClusterName,
            Nodes = [.. answers.Select(a => new TracedNode(a.Key, a.Value is not null, a.Value?.Recorded ?? 0))],
            Events = [.. trace.Events.Select(Line)],
        };
    }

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

    private Task<NodeTrace?> OfAsync(int node, uint? group, int last, TimeSpan timeout) =>
        node == info.Node
            ? Task.FromResult<NodeTrace?>(own.Get(group, last))
            : peers.AskAsync(node, peer => peer.GetTrace(group, last), timeout);
}
