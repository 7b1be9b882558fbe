namespace Lattice.Protocol.Threading;

/// <summary>
/// Lets a limited number of requests run, and the others wait in the order of their arrival. A request that would not get its turn in time
/// is rejected before it has cost any work. It starts no thread, so the simulators can run it. Thread-safe.
/// </summary>
internal sealed class TurnQueue(int turns, TimeProvider time)
{
    private const int MaxWaiting = 100_000;

    private static readonly TimeSpan LongestUse = TimeSpan.FromSeconds(1);

    private readonly Lock _gate = new();
    private readonly LinkedList<TaskCompletionSource> _waiting = [];
    private readonly QueuePace _pace = new();
    private readonly long _createdAt = time.GetTimestamp();
    private int _running;

    /// <summary>How many requests may run. A change takes effect when the next one leaves.</summary>
    public int Turns { get; set; } = turns;

    private bool HasFreeTurn => _waiting.Count == 0 && _running < Turns;

    /// <summary>Takes a turn if that needs no wait.</summary>
    public bool TryEnter()
    {
        lock (_gate)
        {
            bool isFree = HasFreeTurn;
            _running += isFree ? 1 : 0;
            return isFree;
        }
    }

    /// <summary>Whether a request would probably wait longer than this.</summary>
    public bool TakesLongerThan(TimeSpan wait)
    {
        // Every write asks, and seldom does one wait.
        if (_waiting.Count == 0)
        {
            return false;
        }

        lock (_gate)
        {
            return _pace.TakesLongerThan(wait, _waiting.Count);
        }
    }

    /// <summary>Waits for a turn. Returns false if there is none in time, or if the wait is cancelled.</summary>
    public ValueTask<bool> EnterAsync(TimeSpan longestWait, CancellationToken cancellation)
    {
        LinkedListNode<TaskCompletionSource> place;
        lock (_gate)
        {
            if (HasFreeTurn)
            {
                _running++;
                return ValueTask.FromResult(true);
            }

            bool isTooLong = _waiting.Count == MaxWaiting || _pace.TakesLongerThan(longestWait, _waiting.Count);
            if (isTooLong || longestWait <= TimeSpan.Zero || cancellation.IsCancellationRequested)
            {
                return ValueTask.FromResult(false);
            }

            place = _waiting.AddLast(new TaskCompletionSource());
        }

        return WaitAsync(place, longestWait, cancellation);
    }

    /// <summary>
    /// Does the work of a turn, and ends the turn. Work that takes longer than a second waits for a group, and must not hold up the
    /// requests of other groups, so its turn ends then.
    /// </summary>
    /// <returns>The task of the work, which may still run.</returns>
    public async Task<Task<T>> UseTurnAsync<T>(Func<Task<T>> work)
    {
        try
        {
            Task<T> running = work();
            await running.WaitAtMostAsync(LongestUse, time).ConfigureAwait(false);
            return running;
        }
        finally
        {
            Leave();
        }
    }

    /// <summary>Ends a turn. The next requests continue on this thread.</summary>
    public void Leave()
    {
        lock (_gate)
        {
            _running--;
        }

        while (TakeNext() is { } next)
        {
            next.SetResult();
        }
    }

    private TaskCompletionSource? TakeNext()
    {
        lock (_gate)
        {
            if (_waiting.First is not { Value: var next })
            {
                _pace.Reset();
                return null;
            }

            if (_running >= Turns)
            {
                return null;
            }

            _waiting.RemoveFirst();
            _running++;
            _pace.Add(1, (long)time.GetElapsedTime(_createdAt).TotalMilliseconds);
            return next;
        }
    }

    private async ValueTask<bool> WaitAsync(
        LinkedListNode<TaskCompletionSource> place,
        TimeSpan longestWait,
        CancellationToken cancellation
    )
    {
        await place.Value.Task.WaitAtMostAsync(longestWait, time, cancellation).ConfigureAwait(false);
        lock (_gate)
        {
            bool hasTurn = place.List is null;
            if (!hasTurn)
            {
                _waiting.Remove(place);
            }

            return hasTurn;
        }
    }
}
