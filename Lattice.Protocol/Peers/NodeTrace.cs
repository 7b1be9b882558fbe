namespace Lattice.Protocol.Peers;

/// <summary>Recorded events of a node, serialized between nodes.</summary>
[GenerateSerializer, Immutable, Alias("lattice.node-trace")]
internal sealed record NodeTrace
{
    [Id(0)]
    public required int Node { get; init; }

    /// <summary>Number of events recorded since the start. The node keeps only the latest ones.</summary>
    [Id(1)]
    public long Recorded { get; init; }

    /// <summary>The requested events, oldest first.</summary>
    [Id(2)]
    public required IReadOnlyList<TracedEvent> Events { get; init; }
}

/// <summary>
/// A serializable <c>TraceEvent</c> without the node id. The type of an event stays a number if this version does not know
/// it.
/// </summary>
[GenerateSerializer, Immutable, Alias("lattice.traced-event")]
internal readonly record struct TracedEvent(
    [property: Id(0)] ulong Lamport,
    [property: Id(1)] long UtcTicks,
    [property: Id(2)] uint Group,
    [property: Id(3)] byte Kind,
    [property: Id(4)] int Peer,
    [property: Id(5)] ulong Term,
    [property: Id(6)] ulong Index,
    [property: Id(7)] ulong First,
    [property: Id(8)] ulong Second
);
