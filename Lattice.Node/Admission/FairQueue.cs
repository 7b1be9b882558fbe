namespace Lattice.Node.Admission;

/// <summary>
/// Keeps the backlog of one token out of the queues that all tokens share. While another token is active, each may have only a small
/// amount of reads and of writes running in a group. Its further requests wait here, in the order of their arrival. The limits of the
/// connections bound their number. Thread-safe.
/// </summary>
internal sealed class FairQueue(TimeProvider time)
{
    // In requests. One full batch of a client, which is enough to share the cost of a commit.
    private const int Share = 256;
    private const int BytesPerRequest = 1 << 10;

    private static readonly TimeSpan ActiveFor = TimeSpan.FromSeconds(1);
    private static readonly TimeSpan LongestWait = TimeSpan.FromSeconds(25);

    private readonly Lock _gate = new();
    private readonly Dictionary<(string Token, uint Group, bool IsWrite), Lane> _lanes = [];

    // The token of the last request, and the time of the last request of any other one.
    private (string? Token, long At) _last;
    private long? _otherAt;

    public static ShardReply Overloaded { get; } =
        new() { Status = ShardStatus.Overloaded, Message = "The token has too many requests waiting on this node. Nothing was done." };

    /// <summary>Waits until a batch may run.</summary>
    public ValueTask<Turn> EnterAsync(string token, uint group, bool isWrite, int requests, ShardRequest request)
    {
        int cost = requests + (request.Payload.Length / BytesPerRequest);
        long now = time.GetTimestamp();
        lock (_gate)
        {
            _otherAt = _last.Token is null || _last.Token == token ? _otherAt : _last.At;
            _last = (token, now);
            bool isShared = _otherAt is { } then && time.GetElapsedTime(then, now) < ActiveFor;
            if (!_lanes.TryGetValue((token, group, isWrite), out Lane? lane))
            {
                if (!isShared)
                {
                    return ValueTask.FromResult(new Turn(request, null, null, 0));
                }

                _lanes.Add((token, group, isWrite), lane = new Lane((token, group, isWrite)));
            }

            if (lane.Waiting.Count == 0 && (lane.Running < Share || !isShared))
            {
                lane.Running += cost;
                return ValueTask.FromResult(new Turn(request, this, lane, cost));
            }

            return WaitAsync(lane, lane.Waiting.AddLast(new Waiter(cost)), request, now);
        }
    }

    private async ValueTask<Turn> WaitAsync(Lane lane, LinkedListNode<Waiter> place, ShardRequest request, long arrivedAt)
    {
        // The other half of the client's time is left for the request.
        var timeout = TimeSpan.FromMilliseconds(Math.Clamp(request.TimeoutMs / 2, 1, LongestWait.TotalMilliseconds));
        await place.Value.Admitted.Task.WaitAsync(timeout, time).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        lock (_gate)
        {
            if (place.List is not null)
            {
                lane.Waiting.Remove(place);
                return default;
            }
        }

        int leftMs = request.TimeoutMs - (int)time.GetElapsedTime(arrivedAt).TotalMilliseconds;
        var timed = new ShardRequest
        {
            Payload = request.Payload,
            Consistency = request.Consistency,
            TimeoutMs = leftMs,
        };
        return new Turn(timed, this, lane, place.Value.Cost);
    }

    private void Leave(Lane lane, int cost)
    {
        lock (_gate)
        {
            lane.Running -= cost;
            bool isShared = _last.Token != lane.Key.Token || (_otherAt is { } then && time.GetElapsedTime(then) < ActiveFor);
            while ((lane.Running < Share || !isShared) && lane.Waiting.First is { Value: var next })
            {
                lane.Waiting.RemoveFirst();
                lane.Running += next.Cost;
                next.Admitted.SetResult();
            }

            if (lane.Running == 0)
            {
                _lanes.Remove(lane.Key);
            }
        }
    }

    /// <summary>The right to run a batch, until it is disposed.</summary>
    /// <param name="request">The batch with its remaining time; null if it has waited too long.</param>
    /// <param name="queue">The queue; null if the batch does not count.</param>
    /// <param name="lane">Lane of the batch.</param>
    /// <param name="cost">Cost of the batch.</param>
    internal readonly struct Turn(ShardRequest? request, FairQueue? queue, Lane? lane, int cost) : IDisposable
    {
        public ShardRequest? Request => request;

        public void Dispose() => queue?.Leave(lane!, cost);
    }

    internal sealed record Waiter(int Cost)
    {
        public TaskCompletionSource Admitted { get; } = new(TaskCreationOptions.RunContinuationsAsynchronously);
    }

    internal sealed class Lane((string Token, uint Group, bool IsWrite) key)
    {
        public (string Token, uint Group, bool IsWrite) Key => key;

        public LinkedList<Waiter> Waiting { get; } = [];

        /// <summary>Cost of the batches that are running.</summary>
        public long Running { get; set; }
    }
}
