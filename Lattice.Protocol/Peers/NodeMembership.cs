namespace Lattice.Protocol.Peers;

/// <summary>Membership of a node in the cluster, as the node sees it.</summary>
[GenerateSerializer, Immutable, Alias("lattice.node-membership")]
internal sealed record NodeMembership
{
    [Id(0)]
    public required int Node { get; init; }

    /// <summary>Incarnation of the node.</summary>
    [Id(1)]
    public ulong Incarnation { get; init; }

    /// <summary>Preferred leader of all groups; 0 if none.</summary>
    [Id(2)]
    public int PreferredLeader { get; init; }

    /// <summary>Nodes that an operator added, with their addresses.</summary>
    [Id(3)]
    public IReadOnlyDictionary<int, string> Registered { get; init; } = new Dictionary<int, string>();

    /// <summary>The node's replicas, in order of group.</summary>
    [Id(4)]
    public IReadOnlyList<GroupMembership> Groups { get; init; } = [];

    /// <summary>Active feature level.</summary>
    [Id(5)]
    public int Level { get; init; }

    /// <summary>Highest feature level that the binary supports.</summary>
    [Id(6)]
    public int NewestLevel { get; init; }

    /// <summary>Version of the binary.</summary>
    [Id(7)]
    public string Version { get; init; } = "";

    /// <summary>Whether the node's configuration names a membership database.</summary>
    [Id(8)]
    public bool HasDatabase { get; init; }

    /// <summary>Whether the membership table is in that database. Otherwise it is in the system group.</summary>
    [Id(9)]
    public bool UsesDatabase { get; init; }

    /// <summary>Zone of the node; empty if it has none.</summary>
    [Id(10)]
    public string Zone { get; init; } = "";

    /// <summary>Threads that run the node's groups.</summary>
    [Id(11)]
    public int Workers { get; init; }

    /// <summary>Free space of the node's volume above its reserve, in bytes.</summary>
    [Id(12)]
    public long UsableBytes { get; init; }

    /// <summary>Whether the node's volume is completely full, so that it cannot use its reserve either.</summary>
    [Id(13)]
    public bool CannotWrite { get; init; }
}

/// <summary>Membership of a replica in its group, as the replica sees it.</summary>
[GenerateSerializer, Immutable, Alias("lattice.group-membership")]
internal sealed record GroupMembership
{
    [Id(0)]
    public required uint Group { get; init; }

    /// <summary>Whether the replica is the leader.</summary>
    [Id(1)]
    public bool Leads { get; init; }

    /// <summary>Whether the replica is a voter in normal operation, not a learner, recovering or removed.</summary>
    [Id(2)]
    public bool IsAble { get; init; }

    [Id(3)]
    public ulong Term { get; init; }

    [Id(4)]
    public ulong Commit { get; init; }

    [Id(5)]
    public ulong Applied { get; init; }

    /// <summary>Index of the last log entry.</summary>
    [Id(6)]
    public ulong LastIndex { get; init; }

    /// <summary>Term of the last log entry.</summary>
    [Id(7)]
    public ulong LastTerm { get; init; }

    [Id(8)]
    public IReadOnlyList<int> Voters { get; init; } = [];

    [Id(9)]
    public IReadOnlyList<int> Learners { get; init; } = [];

    /// <summary>Nodes that were removed from the group.</summary>
    [Id(10)]
    public IReadOnlyList<int> Removed { get; init; } = [];

    /// <summary>Whether the group is in a joint configuration.</summary>
    [Id(11)]
    public bool IsJoint { get; init; }

    /// <summary>Estimated size of the replica on disk.</summary>
    [Id(12)]
    public long Bytes { get; init; }

    /// <summary>Share of one core that the replica uses.</summary>
    [Id(13)]
    public double Busy { get; init; }

    /// <summary>Whether the size still includes records of slots that have moved away.</summary>
    [Id(14)]
    public bool IsShrinking { get; init; }
}
