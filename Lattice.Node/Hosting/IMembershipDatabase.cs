namespace Lattice.Node.Hosting;

/// <summary>
/// Membership table of a node with a membership database. The cluster can host the table instead (<c>lattice admin
/// move-membership</c>).
/// </summary>
public interface IMembershipDatabase
{
    /// <summary>Error of the database, after it has lasted for some seconds; null if it works or is not in use.</summary>
    string? Failure { get; }

    /// <summary>Whether the database contains the membership table.</summary>
    bool IsInUse { get; }

    /// <summary>Moves the table for all nodes. Does nothing if it has moved already.</summary>
    Task MoveAsync(bool toDatabase, CancellationToken cancellation);
}
