using Lattice.Core.Replication;
using Lattice.Core.State;

namespace Lattice.Core.Sharding;

/// <summary>
/// Decides when a copy of moving slots has caught up with the clients' changes. Clients may change records faster than they are copied. So
/// the changes that are left have a limit, which falls with each copied page. Above the limit, the source holds its writes.
/// </summary>
/// <param name="journal">The changes.</param>
/// <param name="restPages">Pages of changes that may be left.</param>
internal sealed class CatchUp(MoveJournal journal, double restPages)
{
    // Clients keep three quarters of the copy's speed.
    private const double ProgressPerPage = 0.25;

    // A hold ends after this time unless a further page renews it, so a target that does not answer cannot stop the source.
    private const int HoldTicks = 2;

    // With such a slow target, a few records that change all the time are always left.
    private const double RestPagesAtEnd = 5;

    private double _limit = double.MaxValue;

    /// <summary>Called in the source's loop before each page.</summary>
    public bool IsDone(ReplicaLoop source)
    {
        _limit = Math.Min(_limit - ProgressPerPage, journal.Pages);
        bool isDone = journal.Pages <= restPages || (_limit <= 0 && journal.Pages <= RestPagesAtEnd);
        source.HoldWrites(!isDone && journal.Pages > _limit ? HoldTicks : 0);
        return isDone;
    }
}
