using System.Runtime.CompilerServices;

namespace Lattice.Etcd.Sequencing;

/// <summary>A proposal that waits for its reply.</summary>
internal sealed class PendingProposal(Proposal proposal) : TaskCompletionSource<Reply>(TaskCreationOptions.RunContinuationsAsynchronously)
{
    // Covers the difference between a proposal and its mutations, except for large transactions.
    private const int Overhead = 32;

    public static Reply Retry { get; } = new() { Retry = true };

    public Proposal Proposal => proposal;

    public int Bytes { get; } = proposal.CalculateSize() + Overhead;
}

/// <summary>A bounded queue of proposals whose senders take turns. It drops those that their callers have abandoned.</summary>
internal sealed class ProposalQueue
{
    // A sender may have as much waiting as is still free, so a flood always leaves room for others.
    private const int MaxCount = 32_768;
    private const int MaxBytes = 256 << 20;
    private const int MaxBatchCount = 1024;

    private readonly Lock _lock = new();
    private readonly Dictionary<string, Lane> _lanes = new(StringComparer.Ordinal);
    private readonly Queue<Lane> _turns = [];
    private int _count;
    private int _bytes;
    private bool _isClosed;

    public Signal Added { get; } = new();

    /// <param name="sender">A token or user. Empty for the node's own proposals and for forwarded ones, which have had their turn.</param>
    public PendingProposal Add(Proposal proposal, string sender = "")
    {
        var pending = new PendingProposal(proposal);
        lock (_lock)
        {
            Lane lane = _lanes.GetValueOrDefault(sender) ?? new Lane(sender);
            if (_isClosed || lane.Waiting.Count >= MaxCount - _count || lane.Bytes > MaxBytes - _bytes)
            {
                pending.SetResult(_isClosed ? PendingProposal.Retry : Errors.TooManyRequests.ToReply());
                return pending;
            }

            if (_lanes.TryAdd(sender, lane))
            {
                _turns.Enqueue(lane);
            }

            lane.Waiting.Enqueue(pending);
            Count(lane, 1, pending.Bytes);
        }

        Added.Pulse();
        return pending;
    }

    /// <summary>
    /// Lets the thread pool first run the calls that this process has received already, so that they join the next batch. The task that
    /// the first proposal wakes would run before them, and take that one alone. An idle pool continues at once.
    /// </summary>
    public static YieldAwaitable LetReceivedCallsJoin() => Task.Yield();

    /// <summary>Takes the oldest proposal of each sender in turn. The first one may exceed the size.</summary>
    public List<PendingProposal> Take(int bytes)
    {
        var batch = new List<PendingProposal>();
        lock (_lock)
        {
            while (
                batch.Count < MaxBatchCount && _turns.TryPeek(out Lane? lane) && (batch.Count == 0 || lane.Waiting.Peek().Bytes <= bytes)
            )
            {
                PendingProposal next = TakeTurn();
                if (!next.Task.IsCompleted)
                {
                    bytes -= next.Bytes;
                    batch.Add(next);
                }
            }
        }

        return batch;
    }

    /// <summary>Rejects the waiting proposals and all later ones.</summary>
    public void Close()
    {
        lock (_lock)
        {
            _isClosed = true;
            while (_count > 0)
            {
                TakeTurn().TrySetResult(PendingProposal.Retry);
            }
        }

        Added.Pulse();
    }

    private PendingProposal TakeTurn()
    {
        Lane lane = _turns.Dequeue();
        PendingProposal next = lane.Waiting.Dequeue();
        Count(lane, -1, -next.Bytes);
        if (lane.Waiting.Count > 0)
        {
            _turns.Enqueue(lane);
        }
        else
        {
            _lanes.Remove(lane.Sender);
        }

        return next;
    }

    private void Count(Lane lane, int proposals, int bytes) =>
        (_count, _bytes, lane.Bytes) = (_count + proposals, _bytes + bytes, lane.Bytes + bytes);

    private sealed class Lane(string sender)
    {
        public string Sender => sender;

        public Queue<PendingProposal> Waiting { get; } = [];

        public int Bytes { get; set; }
    }
}
