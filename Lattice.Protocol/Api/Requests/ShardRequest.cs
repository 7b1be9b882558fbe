namespace Lattice.Grains;

/// <summary>A request to a group.</summary>
[GenerateSerializer, Immutable, Alias("lattice.shard-request")]
public sealed class ShardRequest
{
    /// <summary>The encoded batch.</summary>
    [Id(0)]
    public required ReadOnlyMemory<byte> Payload { get; init; }

    /// <summary>Consistency of a query.</summary>
    [Id(1)]
    public ReadConsistency Consistency { get; init; }

    /// <summary>Timeout of the caller in milliseconds. The group responds before it expires.</summary>
    [Id(2)]
    public int TimeoutMs { get; init; } = 5000;
}

/// <summary>Consistency level of a read.</summary>
public enum ReadConsistency : byte
{
    /// <summary>The read sees every write that was acknowledged before it started.</summary>
    Linearizable = 0,

    /// <summary>The read sees the state that the gateway's replica has applied. Fast, possibly stale.</summary>
    Local = 1,
}

/// <summary>Status of a response.</summary>
public enum ShardStatus : byte
{
    /// <summary>The payload contains the result.</summary>
    Ok = 0,

    /// <summary>The group has no leader or no majority. The request had no effect and can be retried.</summary>
    Unavailable = 1,

    /// <summary>The queues are full. The request had no effect and can be retried after a delay.</summary>
    Overloaded = 2,

    /// <summary>The leader was lost after it received the write, whose outcome is unknown. A retry is safe within a session.</summary>
    OutcomeUnknown = 3,

    /// <summary>The volume of the leader is full. The request had no effect.</summary>
    DiskFull = 4,

    /// <summary>This silo has no such group. The request had no effect.</summary>
    NoSuchGroup = 5,

    /// <summary>The request is malformed and had no effect.</summary>
    Malformed = 6,

    /// <summary>The node is shutting down. The request had no effect.</summary>
    ShuttingDown = 7,
}

/// <summary>Response to a <see cref="ShardRequest"/>.</summary>
[GenerateSerializer, Immutable, Alias("lattice.shard-reply")]
public sealed class ShardReply
{
    /// <summary>Status of the response.</summary>
    [Id(0)]
    public required ShardStatus Status { get; init; }

    /// <summary>The encoded result if <see cref="Status"/> is <see cref="ShardStatus.Ok"/>.</summary>
    [Id(1)]
    public ReadOnlyMemory<byte> Payload { get; init; }

    /// <summary>Description of the error and the remedy; empty on success.</summary>
    [Id(2)]
    public string Message { get; init; } = "";

    /// <summary>Node id of the group's leader; 0 if unknown.</summary>
    [Id(3)]
    public int Leader { get; init; }
}
