namespace Lattice.Core.Tracing;

/// <summary>An event of a node. <see cref="TraceKind"/> defines the fields of each kind.</summary>
/// <param name="Lamport">Number by the node's <see cref="LamportClock"/>, unique on the node.</param>
/// <param name="UtcTicks">
/// Time by the node's wall clock, in ticks of <see cref="DateTime"/>, UTC. For information only: the clocks of nodes differ.
/// </param>
/// <param name="Node">Node id.</param>
/// <param name="Group">Raft group; <see cref="NodeLevel"/>: the whole node.</param>
/// <param name="Kind">Kind of the event.</param>
/// <param name="Peer">The other node involved; 0: none.</param>
/// <param name="Term">Raft term.</param>
/// <param name="Index">Index in the group's log.</param>
/// <param name="First">First detail.</param>
/// <param name="Second">Second detail.</param>
public readonly record struct TraceEvent(
    ulong Lamport,
    long UtcTicks,
    int Node,
    uint Group,
    TraceKind Kind,
    int Peer,
    ulong Term,
    ulong Index,
    ulong First,
    ulong Second
)
{
    /// <summary>Group of events that concern the whole node.</summary>
    public const uint NodeLevel = uint.MaxValue;

    public DateTimeOffset Time => new(UtcTicks, TimeSpan.Zero);

    /// <summary>Whether the event concerns a group: its own events and those of the whole node do. Null: any group.</summary>
    internal bool Concerns(uint? group) => group is null || Group == group || Group == NodeLevel;
}
