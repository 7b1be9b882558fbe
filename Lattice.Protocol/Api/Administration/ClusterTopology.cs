namespace Lattice.Grains;

/// <summary>Topology that a client needs to route requests.</summary>
[GenerateSerializer, Immutable, Alias("lattice.topology")]
public sealed record ClusterTopology
{
    /// <summary>Name of the cluster.</summary>
    [Id(0)]
    public required string Name { get; init; }

    /// <summary>Identity of the cluster; 0 before the bootstrap.</summary>
    [Id(1)]
    public ulong ClusterId { get; init; }

    /// <summary>Assignment of the 16,384 slots to groups, as runs. Empty before the bootstrap.</summary>
    [Id(2)]
    public IReadOnlyList<SlotRun> Slots { get; init; } = [];

    /// <summary>Client addresses of the running members that the node knows.</summary>
    [Id(3)]
    public IReadOnlyList<MemberGateway> Gateways { get; init; } = [];

    /// <summary>Whether the groups record the changes of only the expiry. Only known from a greeting.</summary>
    [field: NonSerialized]
    internal bool HasExpiryChanges { get; init; }

    /// <summary>Owner tag of the client's token; 0 without one. Only known from a greeting.</summary>
    [field: NonSerialized]
    internal uint Owner { get; init; }
}

/// <summary>Client address of a node.</summary>
/// <param name="Node">Node id.</param>
/// <param name="Address">host:port from the configuration of the node. It may be unreachable from other networks.</param>
[GenerateSerializer, Immutable, Alias("lattice.member-gateway")]
public readonly record struct MemberGateway([property: Id(0)] int Node, [property: Id(1)] string Address);

/// <summary>A run of slots that belong to one group. It ends before the first slot of the next run.</summary>
/// <param name="First">First slot of the run.</param>
/// <param name="Group">Group id.</param>
[GenerateSerializer, Immutable, Alias("lattice.slot-run")]
public readonly record struct SlotRun([property: Id(0)] int First, [property: Id(1)] uint Group);
