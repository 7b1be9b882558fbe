namespace Lattice.Grains;

/// <summary>Recent events of one or more nodes in causal order: by Lamport time, then by node.</summary>
[GenerateSerializer, Immutable, Alias("lattice.trace-story")]
public sealed record TraceStory
{
    /// <summary>Name of the cluster.</summary>
    [Id(0)]
    public required string Name { get; init; }

    /// <summary>The queried nodes, in order of id.</summary>
    [Id(1)]
    public required IReadOnlyList<TracedNode> Nodes { get; init; }

    /// <summary>The newest events, oldest first.</summary>
    [Id(2)]
    public required IReadOnlyList<TraceLine> Events { get; init; }
}

/// <summary>A node that was queried for its trace.</summary>
/// <param name="Node">Node id.</param>
/// <param name="Reachable">Whether the node responded.</param>
/// <param name="Recorded">Number of events recorded since the start of the node, which keeps only the latest ones.</param>
[GenerateSerializer, Immutable, Alias("lattice.traced-node")]
public readonly record struct TracedNode([property: Id(0)] int Node, [property: Id(1)] bool Reachable, [property: Id(2)] long Recorded);

/// <summary>An event in a trace.</summary>
[GenerateSerializer, Immutable, Alias("lattice.trace-line")]
public sealed record TraceLine
{
    /// <summary>Lamport time. An event has a lower time than any event that it could have caused.</summary>
    [Id(0)]
    public required ulong Lamport { get; init; }

    /// <summary>Time by the node's clock.</summary>
    [Id(1)]
    public required DateTimeOffset Time { get; init; }

    /// <summary>Id of the node that recorded the event.</summary>
    [Id(2)]
    public required int Node { get; init; }

    /// <summary>Group id; null if the event concerns the whole node.</summary>
    [Id(3)]
    public uint? Group { get; init; }

    /// <summary>
    /// Type of the event, such as VoteCast, BecameLeader, Appended, CommitAdvanced or Applied. A number if the responding node
    /// does not know the type.
    /// </summary>
    [Id(4)]
    public required string Kind { get; init; }

    /// <summary>Node id of the peer involved; 0 if none.</summary>
    [Id(5)]
    public int Peer { get; init; }

    /// <summary>Raft term; 0 if none.</summary>
    [Id(6)]
    public ulong Term { get; init; }

    /// <summary>Log index; 0 if none.</summary>
    [Id(7)]
    public ulong Index { get; init; }

    /// <summary>Description of the event as a sentence whose subject is the node.</summary>
    [Id(8)]
    public required string Text { get; init; }
}
