namespace Lattice.Node.Standby;

/// <summary>What a node of the standby's site says about itself.</summary>
/// <param name="Standby">Its status as a standby; null if it is none, or does not answer.</param>
/// <param name="Histories">The history that it serves, and those that this one has ended; empty if it serves none.</param>
public sealed record SiteAnswer(int Node, StandbyStatus? Standby, ulong[] Histories);

/// <summary>The nodes of a standby and their operator, as <see cref="Promoter"/> sees them.</summary>
public interface IPromotionSite
{
    /// <summary>Asks each node of the site once.</summary>
    /// <param name="order">What they are to do; null: nothing. It needs the role <c>admin</c>.</param>
    Task<SiteAnswer[]> AskNodesAsync(PromotionOrder? order, CancellationToken cancellation);

    /// <summary>Tells the operator of a step.</summary>
    void Tell(string progress);

    /// <summary>Returns if the operator accepts a consequence, and throws otherwise.</summary>
    Task ConfirmAsync(string warning, CancellationToken cancellation);
}

/// <summary>A promotion was refused or has failed. The message has the cause, the state of both sites and the remedy.</summary>
public sealed class PromotionException(string message) : IOException(message);
