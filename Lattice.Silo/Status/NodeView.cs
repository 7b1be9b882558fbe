using Lattice.Core.Verification;
using Lattice.Grains;
using Lattice.Node.Status;

namespace Lattice.Silo.Status;

/// <summary>Evaluated state of a node.</summary>
/// <param name="Status">Status that the node reported.</param>
/// <param name="Condition">Summary of the state.</param>
/// <param name="Role">
/// Leader for the leader of the only data group, or of the system group if there are several. Other nodes have their role in the
/// system group, whose leader counts as a follower, or are Unreachable.
/// </param>
/// <param name="Applied">Sum of the applied indexes of all groups.</param>
/// <param name="Lag">Sum over all groups of the committed entries that this node has not applied.</param>
public sealed record NodeView(NodeStatus Status, NodeCondition Condition, NodeRole Role, ulong Applied, ulong Lag)
{
    public string RoleText =>
        Role switch
        {
            NodeRole.NotStarted => "Not started",
            NodeRole.Unknown => "No answer",
            _ => Role.ToString(),
        };

    /// <summary>Whether the node is a voter or learner of any group.</summary>
    public bool IsMember { get; init; }

    /// <summary>Groups that hold data and are led by this node.</summary>
    public IReadOnlyList<uint> LedDataGroups { get; init; } = [];

    /// <summary>Whether the node refused the connection, which means that its process does not run.</summary>
    public bool RefusesConnections { get; init; }

    /// <summary>Groups in which this member has no vote, because it is being added or removed.</summary>
    public IReadOnlyList<uint> GroupsWithoutVote { get; init; } = [];

    /// <summary>Groups in which no other replica has confirmed this node's state since its start.</summary>
    public IReadOnlyList<uint> UnprovenGroups { get; } =
    [.. Status.Groups.Where(g => g.State is VerificationState.Unproven).Select(g => g.Group)];

    /// <summary>Groups in which this node's state differs from another replica's.</summary>
    public IReadOnlyList<uint> DifferingGroups { get; } =
    [
        .. Status
            .Groups.Where(g => g.State is VerificationState.Arbitrating or VerificationState.NoMajority or VerificationState.Diverged)
            .Select(g => g.Group),
    ];

    /// <summary>
    /// Difference to the other nodes' clocks; negative: behind. Accurate to a few seconds, because nodes answer one after the
    /// other.
    /// </summary>
    public TimeSpan ClockAhead { get; init; }

    /// <summary>Whether verification is off: <c>[verification] enabled = false</c>.</summary>
    public bool IsUnverified { get; } = Status.Groups.Any(g => g.State is VerificationState.Off);

    /// <summary>Whether a node that has diverged in a group runs again. Its incident stays open until it agrees with the others.</summary>
    public bool IsBackIn(uint group) =>
        Status.Reachable && Status.Groups.Any(replica => replica.Group == group && replica.State != VerificationState.Diverged);
}

/// <summary>The names are part of <c>lattice status --json</c>.</summary>
public enum NodeRole
{
    Leader,
    Follower,
    Candidate,
    Learner,
    Recovering,
    Removed,
    Starting,
    Unreachable,
    NotStarted,
    Unknown,
}

/// <summary>Summary of a node's state.</summary>
public enum NodeCondition
{
    /// <summary>Up, and caught up in all groups.</summary>
    Ready,

    /// <summary>Up, but one of its replicas is behind, learning, recovering or without a leader.</summary>
    CatchingUp,

    /// <summary>Up and caught up, but out of disk space: the node rejects writes and leads no groups.</summary>
    NoRoom,

    /// <summary>
    /// Up and caught up, but its clock differs from the other nodes' clocks. If most clocks are wrong, records expire too early.
    /// </summary>
    ClockOff,

    /// <summary>Up, but no other replica has confirmed the state of one of its replicas since the start.</summary>
    Unproven,

    /// <summary>Up, but the state of one of its replicas differs from another replica's.</summary>
    Differs,

    /// <summary>A member that did not answer.</summary>
    Unreachable,

    /// <summary>Running, but no member: it was removed, or neither a member's configuration file nor an operator has added it.</summary>
    Outside,

    /// <summary>In a configuration file or added by an operator, but never joined and not running.</summary>
    NotStarted,

    /// <summary>Unknown, because no node answered.</summary>
    Unknown,
}
