namespace Lattice.Core.Tracing;

/// <summary>
/// The latest events of this node, numbered by its <see cref="LamportClock"/>, so that the traces of several nodes can be merged
/// (<see cref="MergedTrace"/>). Always on: an event costs some tens of nanoseconds and no allocation. Thread-safe.
/// </summary>
/// <remarks>
/// Events that come with every batch have a ring of their own. Otherwise the writes of a busy node would soon overwrite the
/// election of its leader.
/// </remarks>
public sealed class CausalTrace
{
    /// <summary>Capacity for events that come with every batch.</summary>
    public const int DefaultCapacity = 16_384;

    // The capacity for all other events is smaller by this factor.
    private const int RareShare = 4;

    private readonly TimeProvider _time;
    private readonly TraceRing _frequent;
    private readonly TraceRing _rare;

    /// <param name="node">Node id.</param>
    /// <param name="clock">Logical clock of the node.</param>
    /// <param name="time">Wall clock of the node.</param>
    /// <param name="capacity">Capacity for frequent events: a power of two, at least 8. Other events get a quarter of it.</param>
    internal CausalTrace(int node, LamportClock clock, TimeProvider time, int capacity = DefaultCapacity)
    {
        ArgumentNullException.ThrowIfNull(clock);
        ArgumentNullException.ThrowIfNull(time);
        (Node, Clock, _time) = (node, clock, time);
        _frequent = new TraceRing(capacity);
        _rare = new TraceRing(capacity / RareShare);
    }

    public int Node { get; }

    internal LamportClock Clock { get; }

    /// <summary>Events recorded since the start, including overwritten ones.</summary>
    public long Recorded => _frequent.Written + _rare.Written;

    /// <summary>Records an event. <see cref="TraceKind"/> defines the fields of each kind.</summary>
    internal void Record(TraceKind kind, uint group, ulong term = 0, ulong index = 0, int peer = 0, ulong first = 0, ulong second = 0)
    {
        var happened = new TraceEvent(Clock.Tick(), _time.GetUtcNow().UtcTicks, Node, group, kind, peer, term, index, first, second);
        (IsFrequent(kind) ? _frequent : _rare).Write(happened);
    }

    /// <summary>Returns the latest events, oldest first.</summary>
    /// <param name="group">Returns only events of this group and of the whole node; null: all events.</param>
    /// <param name="newest">Maximum number of events.</param>
    public IReadOnlyList<TraceEvent> Read(uint? group = null, int newest = int.MaxValue)
    {
        var events = new List<TraceEvent>();
        _frequent.CopyTo(events, group);
        _rare.CopyTo(events, group);
        return MergedTrace.Join([events], newest).Events;
    }

    private static bool IsFrequent(TraceKind kind) =>
        kind
            is TraceKind.Appended
                or TraceKind.AppendReceived
                or TraceKind.CommitAdvanced
                or TraceKind.Applied
                or TraceKind.DigestAgreed
                or TraceKind.ProposalRefused;
}
