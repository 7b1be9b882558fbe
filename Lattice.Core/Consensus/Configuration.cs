using System.Collections.Immutable;

namespace Lattice.Core.Consensus;

/// <summary>A member of a group, with the incarnation that counts.</summary>
/// <param name="Node">Node id, from 1.</param>
/// <param name="Incarnation">
/// Incarnation whose votes and acknowledgements count. 0: none has been accepted yet. Such a member counts in the size of the
/// quorum, but its messages do not count until the leader has accepted it.
/// </param>
public readonly record struct Member(int Node, ulong Incarnation);

/// <summary>
/// The members of a group. Immutable. In a joint configuration (dissertation, 4.3) decisions need a majority of
/// <see cref="Voters"/> and a majority of <see cref="OutgoingVoters"/>.
/// </summary>
public sealed record Configuration
{
    /// <summary>A configuration without members, as in a new replica.</summary>
    public static Configuration Empty { get; } = new();

    /// <summary>Cluster id; 0 before the bootstrap.</summary>
    internal ulong ClusterId { get; init; }

    /// <summary>Accepted incarnation of every voter and learner, by node id.</summary>
    public ImmutableSortedDictionary<int, ulong> Incarnations { get; init; } = ImmutableSortedDictionary<int, ulong>.Empty;

    /// <summary>Voters; in a joint configuration, the incoming ones.</summary>
    public ImmutableSortedSet<int> Voters { get; init; } = [];

    /// <summary>Outgoing voters; empty unless the configuration is joint.</summary>
    public ImmutableSortedSet<int> OutgoingVoters { get; init; } = [];

    /// <summary>Members without a vote.</summary>
    public ImmutableSortedSet<int> Learners { get; init; } = [];

    /// <summary>Outgoing voters that become learners when the joint configuration ends.</summary>
    internal ImmutableSortedSet<int> LearnersNext { get; init; } = [];

    /// <summary>Removed nodes. They are recorded so that an outdated configuration file cannot add them again.</summary>
    public ImmutableSortedSet<int> Removed { get; init; } = [];

    /// <summary>Whether decisions need two majorities.</summary>
    public bool IsJoint => !OutgoingVoters.IsEmpty;

    /// <summary>Whether this is the configuration of a new replica.</summary>
    public bool IsEmpty => Voters.IsEmpty;

    /// <summary>Whether the node is an incoming or an outgoing voter.</summary>
    public bool IsVoter(int node) => Voters.Contains(node) || OutgoingVoters.Contains(node);

    /// <summary>Whether the node is a voter or a learner.</summary>
    public bool IsMember(int node) => IsVoter(node) || Learners.Contains(node);

    /// <summary>Accepted incarnation of a member; 0 if there is none or the node is not a member.</summary>
    public ulong IncarnationOf(int node) => Incarnations.GetValueOrDefault(node);

    /// <summary>Whether messages of this incarnation of the node count.</summary>
    public bool Accepts(int node, ulong incarnation) => incarnation != 0 && IsMember(node) && IncarnationOf(node) == incarnation;
}
