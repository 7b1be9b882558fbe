namespace Lattice.Protocol.Peers;

/// <summary>The running nodes as the membership lists them, including this one, and the way to call them. A host provides it.</summary>
internal interface IPeerProcesses
{
    IReadOnlyList<(int Node, PeerProcess Address)> Known { get; }

    /// <summary>Returns null if the membership does not list the node as running.</summary>
    IReplicaCalls? ReplicasOf(int node);

    /// <inheritdoc cref="ReplicasOf"/>
    IOperatorCalls? OperatorOf(int node);

    /// <summary>Removes a process from the membership, so that its grains can be activated elsewhere.</summary>
    Task DeclareDeadAsync(PeerProcess process);
}
