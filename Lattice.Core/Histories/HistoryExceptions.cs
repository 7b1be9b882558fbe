namespace Lattice.Core.Histories;

/// <summary>The node has met a later history. Its replicas have stopped, and the next opening of its data tries to join.</summary>
public sealed class HistoryEndedException(History successor)
    : Exception($"The cluster {NameCause(successor)} without this node, and has continued with the history {successor}.")
{
    private static string NameCause(History successor) =>
        successor.Branches switch
        {
            [.., { IsPromotion: true }] => "was promoted on another site",
            [.., { IsContinuation: true }] => "has kept its majority",
            _ => "was restored or recovered",
        };
}

/// <summary>The node cannot join the history that has ended its own. The message has the remedy.</summary>
public sealed class AbandonedHistoryException(string message) : Exception(message)
{
    /// <summary>The history of a standby that has taken the cluster's place; null if there is another cause.</summary>
    public History? Promoted { get; init; }

    /// <summary>False if that history is known to have all writes of the node.</summary>
    public bool HasLaterWrites { get; init; } = true;
}
