namespace Lattice.Protocol.Threading;

/// <summary>Requests that take turns with each other, and with no others.</summary>
/// <param name="Name">What they are, or whose.</param>
/// <param name="Group">Their group, if each has a lane.</param>
/// <param name="Capacity">A request may begin while those that run cost less than this together.</param>
internal sealed record Lane(string Name, uint Group, Func<long> Capacity)
{
    public static Lane Of(string name, long capacity) => new(name, Group: 0, () => capacity);

    public bool Equals(Lane? other) => Name == other?.Name && Group == other.Group;

    public override int GetHashCode() => HashCode.Combine(Name, Group);
}

/// <summary>
/// The queue of a client or a node. In each lane, requests run up to its capacity, and the others wait in the order of their arrival. A
/// request that would not get its turn in time is rejected before it has cost any work. It starts no thread, so the simulators can run it.
/// Thread-safe.
/// </summary>
internal sealed class TurnQueue(TimeProvider time)
{
    private const int MaxWaiting = 100_000;

    private static readonly TimeSpan LongestUse = TimeSpan.FromSeconds(1);

    private readonly Lock _gate = new();
    private readonly Dictionary<Lane, Line> _lines = [];
    private readonly long _createdAt = time.GetTimestamp();
    private volatile int _waiting;

    public TimeProvider Time => time;

    /// <summary>Takes a turn if that needs no wait.</summary>
    public bool TryEnter(Lane lane, long cost)
    {
        lock (_gate)
        {
            return LineOf(lane).TryEnter(cost);
        }
    }

    /// <summary>Whether a request would probably wait longer than this.</summary>
    public bool TakesLongerThan(Lane lane, TimeSpan wait)
    {
        // Every write asks, and seldom does one wait.
        if (_waiting == 0)
        {
            return false;
        }

        lock (_gate)
        {
            return _lines.TryGetValue(lane, out Line? line) && line.TakesLongerThan(wait);
        }
    }

    /// <summary>Waits for a turn. Returns false if there is none in time, or if the wait is cancelled.</summary>
    public ValueTask<bool> EnterAsync(Lane lane, long cost, TimeSpan longestWait, CancellationToken cancellation)
    {
        Line line;
        LinkedListNode<Waiter> place;
        lock (_gate)
        {
            line = LineOf(lane);
            if (line.TryEnter(cost))
            {
                return ValueTask.FromResult(true);
            }

            bool isTooLong = line.Waiting.Count == MaxWaiting || line.TakesLongerThan(longestWait);
            if (isTooLong || longestWait <= TimeSpan.Zero || cancellation.IsCancellationRequested)
            {
                return ValueTask.FromResult(false);
            }

            place = line.Waiting.AddLast(new Waiter(cost));
            _waiting++;
        }

        return WaitAsync(line, place, longestWait, cancellation);
    }

    /// <summary>
    /// Does the work of a turn, and ends the turn. Work that takes longer than a second waits for a group, and must not hold up the
    /// requests of other groups, so its turn ends then.
    /// </summary>
    /// <returns>The task of the work, which may still run.</returns>
    public async Task<Task<T>> UseTurnAsync<T>(Lane lane, long cost, Func<Task<T>> work)
    {
        try
        {
            Task<T> running = work();
            await running.WaitAtMostAsync(LongestUse, time).ConfigureAwait(false);
            return running;
        }
        finally
        {
            Leave(lane, cost);
        }
    }

    /// <summary>Ends a turn. The next requests continue on this thread.</summary>
    public void Leave(Lane lane, long cost)
    {
        for (Waiter? next = TakeNext(lane, freed: cost); next is not null; next = TakeNext(lane, freed: 0))
        {
            next.Admitted.SetResult();
        }
    }

    private Line LineOf(Lane lane) => _lines.GetValueOrDefault(lane) ?? (_lines[lane] = new Line(lane));

    private Waiter? TakeNext(Lane lane, long freed)
    {
        lock (_gate)
        {
            if (!_lines.TryGetValue(lane, out Line? line))
            {
                return null;
            }

            line.Running -= freed;
            if (line.Waiting.First is not { Value: var next })
            {
                line.Pace.Reset();
                _ = line.Running == 0 && _lines.Remove(lane);
                return null;
            }

            if (!line.HasRoom)
            {
                return null;
            }

            line.Waiting.RemoveFirst();
            line.Running += next.Cost;
            line.Pace.Add(1, (long)time.GetElapsedTime(_createdAt).TotalMilliseconds);
            _waiting--;
            return next;
        }
    }

    private async ValueTask<bool> WaitAsync(Line line, LinkedListNode<Waiter> place, TimeSpan longestWait, CancellationToken cancellation)
    {
        await place.Value.Admitted.Task.WaitAtMostAsync(longestWait, time, cancellation).ConfigureAwait(false);
        lock (_gate)
        {
            bool hasTurn = place.List is null;
            if (!hasTurn)
            {
                line.Waiting.Remove(place);
                _waiting--;
            }

            return hasTurn;
        }
    }

    private sealed record Waiter(long Cost)
    {
        public TaskCompletionSource Admitted { get; } = new();
    }

    /// <summary>The state of a lane while it has requests.</summary>
    private sealed class Line(Lane lane)
    {
        public LinkedList<Waiter> Waiting { get; } = [];

        public QueuePace Pace { get; } = new();

        public long Running { get; set; }

        public bool HasRoom => Running < lane.Capacity();

        public bool TakesLongerThan(TimeSpan wait) => Pace.TakesLongerThan(wait, Waiting.Count);

        public bool TryEnter(long cost)
        {
            bool isFree = Waiting.Count == 0 && HasRoom;
            Running += isFree ? cost : 0;
            return isFree;
        }
    }
}
