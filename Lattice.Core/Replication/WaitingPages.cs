using Lattice.Core.State;

namespace Lattice.Core.Replication;

/// <summary>The pages of scans that wait in a leader until none of their keys is locked. Used by the replica's loop.</summary>
internal sealed class WaitingPages(StateMachine state, KeyReservations reservations, TimeProvider time)
{
    private const int MaxPages = 1024;

    // Far below the time after which a client takes the node for hung. It then asks again, within the reservation.
    private static readonly TimeSpan LongestWait = TimeSpan.FromMilliseconds(250);

    private readonly List<Waiter> _waiting = [];

    private sealed record Waiter(Query Query, LockedPage Page, long Since)
    {
        /// <summary>One of its locked keys. Searching the others costs more.</summary>
        public byte[]? Locked { get; set; }
    }

    /// <summary>Called after each execution of a query. Returns whether it waits instead of getting that answer.</summary>
    public bool Keeps(Query query, bool isLeader)
    {
        LockedPage? page = state.LockedPage;
        if (page is not null && query.Waited is { } earlier && IsOver(earlier.Since))
        {
            // The reservation stays for the client's next attempt.
            return false;
        }

        if (query.Waited is { } waited)
        {
            reservations.Release(waited.Page);
        }

        if (page is null || !isLeader || _waiting.Count == MaxPages)
        {
            return false;
        }

        reservations.Reserve(page);
        _waiting.Add(new Waiter(query, page, query.Waited?.Since ?? time.GetTimestamp()));
        return true;
    }

    /// <summary>Passes on the queries whose keys are free, or whose time is over.</summary>
    public void MoveDueTo(Queue<Query> ready)
    {
        for (int i = 0; i < _waiting.Count; i++)
        {
            Waiter waiter = _waiting[i];
            if (IsFree(waiter) || IsOver(waiter.Since))
            {
                _waiting.RemoveAt(i--);
                ready.Enqueue(waiter.Query with { Waited = (waiter.Page, waiter.Since) });
            }
        }
    }

    public List<Query> TakeAll()
    {
        List<Query> all = _waiting.ConvertAll(waiter => waiter.Query);
        _waiting.Clear();
        return all;
    }

    private bool IsOver(long since) => time.GetElapsedTime(since) >= LongestWait;

    private bool IsFree(Waiter waiter)
    {
        LockedKeys locked = state.SystemRecords.Locked;
        if (waiter.Locked is null || !locked.Contains(waiter.Locked))
        {
            waiter.Locked = locked.FirstIn(waiter.Page.From, waiter.Page.To, state.Slots);
        }

        return waiter.Locked is null;
    }
}
