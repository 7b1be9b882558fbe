namespace Lattice.Grains;

/// <summary>Kind of an operation on a node or the cluster.</summary>
public enum OperationKind
{
    /// <summary>Writes a snapshot file on a node.</summary>
    Snapshot = 1,

    /// <summary>Deletes old log entries on a node.</summary>
    CompactLog = 2,

    /// <summary>Transfers the leadership of all groups to one node.</summary>
    TransferLeadership = 3,

    /// <summary>Distributes the leaders evenly over the nodes.</summary>
    BalanceLeaders = 4,

    /// <summary>Removes a node from the cluster.</summary>
    RemoveNode = 5,

    /// <summary>Adds a node to the cluster.</summary>
    AddNode = 6,

    /// <summary>Streams a backup of a node to a client. The node itself starts this operation.</summary>
    Backup = 7,

    /// <summary>Activates the features of the version that all nodes run. Earlier versions can no longer join the cluster.</summary>
    FinalizeUpgrade = 8,

    /// <summary>Moves the membership table from the database into the cluster.</summary>
    MoveMembership = 9,

    /// <summary>Moves the membership table from the cluster back to the database in the nodes' configuration.</summary>
    ReturnMembership = 10,

    /// <summary>Splits a data group in two.</summary>
    SplitGroup = 11,

    /// <summary>Moves all slots of a data group to another one.</summary>
    MergeGroups = 12,

    /// <summary>Moves a replica of a data group from one node to another.</summary>
    MoveGroup = 13,

    /// <summary>Distributes the data groups and their leaders evenly over the nodes and zones.</summary>
    Rebalance = 14,

    /// <summary>Stops automatic splits, merges and moves. Replicas of lost nodes are still replaced.</summary>
    PauseBalancing = 15,

    /// <summary>Starts automatic splits, merges and moves.</summary>
    ResumeBalancing = 16,

    /// <summary>Adds a snapshot of all groups to the continuous archive.</summary>
    ArchiveSnapshot = 17,
}

/// <summary>Request for an operation.</summary>
[GenerateSerializer, Immutable, Alias("lattice.operation-request")]
public sealed record OperationRequest
{
    /// <summary>Id of the operation, chosen by the caller.</summary>
    [Id(0)]
    public required Guid Id { get; init; }

    /// <summary>Kind of the operation.</summary>
    [Id(1)]
    public required OperationKind Kind { get; init; }

    /// <summary>Id of the affected node; 0 if none.</summary>
    [Id(2)]
    public int Node { get; init; }

    /// <summary>Log entries to keep in each group (<see cref="OperationKind.CompactLog"/>).</summary>
    [Id(3)]
    public long Keep { get; init; }

    /// <summary>Address of the new node for other silos, host:port (<see cref="OperationKind.AddNode"/>).</summary>
    [Id(4)]
    public string Address { get; init; } = "";

    /// <summary>Whether the operator confirmed the warning of the plan.</summary>
    [Id(5)]
    public bool IsConfirmed { get; init; }

    /// <summary>Caller, for the audit trail.</summary>
    [Id(6)]
    public required string Who { get; init; }

    /// <summary>The operation as a command line.</summary>
    [Id(7)]
    public string Title { get; init; } = "";

    /// <summary>Whether to ignore failed safety checks, which requires a confirmation.</summary>
    [Id(8)]
    public bool IsForced { get; init; }

    /// <summary>The data group that is split, merged or moved.</summary>
    [Id(9)]
    public uint Group { get; init; }

    /// <summary>The data group that gets the slots (<see cref="OperationKind.MergeGroups"/>).</summary>
    [Id(10)]
    public uint Into { get; init; }

    /// <summary>First slot that moves to the new group; null: half of the slots move (<see cref="OperationKind.SplitGroup"/>).</summary>
    [Id(11)]
    public int? Slot { get; init; }

    /// <summary>The node that takes the place of <see cref="Node"/> (<see cref="OperationKind.MoveGroup"/>).</summary>
    [Id(12)]
    public int ToNode { get; init; }

    /// <summary>New number of replicas of each data group; 0: unchanged (<see cref="OperationKind.Rebalance"/>).</summary>
    [Id(13)]
    public int Replicas { get; init; }

    /// <summary>The moves to make; null: all that balance the cluster (<see cref="OperationKind.Rebalance"/>).</summary>
    [Id(14)]
    public IReadOnlyList<GroupMove>? Moves { get; init; }

    /// <summary>Why the cluster began the operation by itself; null for an operator's operation.</summary>
    [Id(15)]
    public string? Reason { get; init; }
}

/// <summary>Effects and preconditions of an operation.</summary>
[GenerateSerializer, Immutable, Alias("lattice.operation-plan")]
public sealed record OperationPlan
{
    /// <summary>A plan that needs no confirmation.</summary>
    public static OperationPlan Go { get; } = new();

    /// <summary>Reason why the operation is not permitted even with a confirmation; null if it is permitted.</summary>
    [Id(0)]
    public string? Refusal { get; init; }

    /// <summary>Irreversible effects and possible data loss that the operator has to confirm; null if none.</summary>
    [Id(1)]
    public string? Warning { get; init; }

    /// <summary>Text that the operator types to confirm; empty if no confirmation is needed.</summary>
    [Id(2)]
    public string Confirmation { get; init; } = "";

    /// <summary>The moves that the operation would make now (<see cref="OperationKind.Rebalance"/>); null for other operations.</summary>
    [Id(3)]
    public IReadOnlyList<GroupMove>? Moves { get; init; }
}
