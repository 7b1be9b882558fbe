using Lattice.Protocol.Peers;

namespace Lattice.Node.Peers;

/// <summary>First byte of a request over the peer channel.</summary>
internal enum PeerRequest : byte
{
    /// <summary>A linearizable query batch.</summary>
    Read,

    /// <summary>A write batch that the receiver forwards to the leader.</summary>
    Write,

    /// <summary>A write batch for the presumed leader, which does not forward it.</summary>
    WriteHere,

    /// <summary>Asks for the receiver's replicas, as JSON of <see cref="GroupMembership"/>.</summary>
    Describe,

    /// <summary>Forces an election in the group whose id follows.</summary>
    ForceElection,

    /// <summary>Asks for the receiver's <see cref="NodeStatus"/>, as JSON.</summary>
    Status,

    /// <summary>Asks for the <see cref="Grains.ClusterStatus"/> that the receiver collects, as JSON.</summary>
    ClusterStatus,

    /// <summary>Asks whether the receiver's application is stopping, as one byte.</summary>
    NeedsMajority,

    /// <summary>Asks whether its stop is at <see cref="StopStage.Writing"/>, as one byte.</summary>
    WritesStates,

    /// <summary>Asks for the record of the protections that the cluster requires.</summary>
    Protections,

    /// <summary>Says what a node does before it opens its ports: its id, and a text.</summary>
    Starting,

    /// <summary>Asks for the id of the receiver's history. Only a node that may go on with its cluster has an answer.</summary>
    History,

    /// <summary>Gives the receiver the sender's withdrawals, and asks for its own.</summary>
    Withdrawals,

    /// <summary>The names of the tokens that the node accepts, for the plan of a forced election.</summary>
    ValidTokens,
}
