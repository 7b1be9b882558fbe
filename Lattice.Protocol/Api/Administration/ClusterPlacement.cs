namespace Lattice.Grains;

/// <summary>The data groups of a cluster, and the nodes that are to store them.</summary>
[GenerateSerializer, Immutable, Alias("lattice.cluster-placement")]
public sealed record ClusterPlacement
{
    /// <summary>Nodes that store each data group; 0: all nodes.</summary>
    [Id(0)]
    public int Replicas { get; init; }

    /// <summary>Whether groups are split, merged and moved automatically.</summary>
    [Id(1)]
    public bool IsBalancing { get; init; }

    /// <summary>The data groups, in order of id.</summary>
    [Id(2)]
    public required IReadOnlyList<GroupPlacement> Groups { get; init; }
}

/// <summary>A data group, and the nodes that are to store it.</summary>
[GenerateSerializer, Immutable, Alias("lattice.group-placement")]
public sealed record GroupPlacement
{
    /// <summary>Group id.</summary>
    [Id(0)]
    public required uint Group { get; init; }

    /// <summary>Node ids, beginning with the preferred leader; empty: all nodes.</summary>
    [Id(1)]
    public required IReadOnlyList<int> Nodes { get; init; }

    /// <summary>Number of the group's slots, of 16,384.</summary>
    [Id(2)]
    public int Slots { get; init; }

    /// <summary>The group to which slots of this one are moving; 0 if none.</summary>
    [Id(3)]
    public uint SlotsMoveTo { get; init; }
}

/// <summary>A change of the nodes that store a data group.</summary>
[GenerateSerializer, Immutable, Alias("lattice.group-move")]
public sealed record GroupMove
{
    /// <summary>Group id.</summary>
    [Id(0)]
    public required uint Group { get; init; }

    /// <summary>Node ids before the change, beginning with the preferred leader.</summary>
    [Id(1)]
    public required IReadOnlyList<int> From { get; init; }

    /// <summary>Node ids after the change, beginning with the preferred leader.</summary>
    [Id(2)]
    public required IReadOnlyList<int> To { get; init; }

    /// <summary>Reason for the change.</summary>
    [Id(3)]
    public required string Reason { get; init; }

    /// <summary>Describes the change in one line.</summary>
    public override string ToString() => $"group {Group} from nodes {string.Join(' ', From)} to {string.Join(' ', To)}: {Reason}";
}
