using Lattice.Core.Hosting;
using Lattice.Core.Tracing;
using Lattice.Protocol.Peers;

namespace Lattice.Node.Telemetry;

/// <summary>Returns recent events of this node.</summary>
internal sealed class NodeTraceSource(ReplicaHost host)
{
    /// <summary>Maximum number of events in a response, which is the capacity of the ring buffer.</summary>
    public const int MaxEvents = CausalTrace.DefaultCapacity;

    /// <summary>Returns the newest events.</summary>
    /// <param name="group">Only events of this group and of the node as a whole; null for all groups.</param>
    /// <param name="last">Number of events, at most <see cref="MaxEvents"/>.</param>
    public NodeTrace Get(uint? group, int last) =>
        new()
        {
            Node = host.Trace.Node,
            Recorded = host.Trace.Recorded,
            Events = [.. host.Trace.Read(group, Math.Clamp(last, 1, MaxEvents)).Select(Message)],
        };

    internal static IReadOnlyList<TraceEvent> EventsOf(NodeTrace trace) =>
        [
            .. trace.Events.Select(e => new TraceEvent(
                e.Lamport,
                e.UtcTicks,
                trace.Node,
                e.Group,
                (TraceKind)e.Kind,
                e.Peer,
                e.Term,
                e.Index,
                e.First,
                e.Second
            )),
        ];

    internal static TracedEvent Message(TraceEvent e) =>
        new(e.Lamport, e.UtcTicks, e.Group, (byte)e.Kind, e.Peer, e.Term, e.Index, e.First, e.Second);
}
