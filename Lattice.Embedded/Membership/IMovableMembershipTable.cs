using Lattice.Node.Hosting;

namespace Lattice.Embedded.Membership;

/// <summary>The membership table of a node with a database. It is there, or has been moved into the system group.</summary>
internal interface IMovableMembershipTable : IMembershipDatabase
{
    /// <summary>Raised after the table has moved.</summary>
    event Action? Moved;

    /// <summary>Determines where the table is, before the silo uses it.</summary>
    Task LocateAsync(CancellationToken cancellation);

    /// <summary>Called when the replicas of the node run. From then on, they report moves.</summary>
    void OnReplicasStarted();
}
