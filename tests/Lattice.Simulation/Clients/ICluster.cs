namespace Lattice.Simulation.Clients;

/// <summary>A cluster as seen by its clients.</summary>
internal interface ICluster
{
    /// <summary>Nodes that a client may call, running or not.</summary>
    IReadOnlyList<int> Gateways { get; }

    /// <summary>The unit of a slot: a range of slots that always belong to one group.</summary>
    uint UnitOf(int slot);

    /// <summary>The group of a unit, as the cluster tells its clients. It may have changed since.</summary>
    uint GroupOf(uint unit);

    /// <summary>Hash of the slots of a group, as the cluster tells its clients; null if they never change.</summary>
    ulong? SlotsOf(uint group);

    /// <summary>Calls a node. The reply arrives later, at most once, and possibly never.</summary>
    void Call(int node, CallKind kind, uint group, ReadOnlyMemory<byte> payload, Action<Reply> reply);
}

internal enum CallKind
{
    Write,

    /// <summary>A write that the node forwards to the leader.</summary>
    ForwardedWrite,

    /// <summary>A query batch that must see every write acknowledged before it.</summary>
    LinearizableQuery,

    /// <summary>A query batch that may return stale data.</summary>
    LocalQuery,
}

internal enum ReplyStatus
{
    Ok,

    /// <summary>Not executed: this node does not lead the group.</summary>
    NotLeader,

    /// <summary>Not executed: retry later.</summary>
    Unavailable,

    /// <summary>Not executed: too many pending requests.</summary>
    Overloaded,

    /// <summary>Not executed: the disk is full.</summary>
    DiskFull,

    /// <summary>The request may have been executed, or may still be.</summary>
    Unknown,
}

/// <summary>A node's reply; <paramref name="Leader"/> is the group's leader if the node knows it, else 0.</summary>
internal readonly record struct Reply(ReplyStatus Status, ReadOnlyMemory<byte> Payload = default, int Leader = 0);
